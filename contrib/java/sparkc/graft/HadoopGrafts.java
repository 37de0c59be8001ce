package sparkc.graft;

import java.io.IOException;
import java.lang.invoke.MethodHandle;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.security.Principal;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.LocalFileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.RawLocalFileSystem;
import org.apache.hadoop.fs.UnsupportedFileSystemException;
import org.apache.hadoop.fs.permission.FsPermission;
import org.apache.hadoop.mapred.JobConf;
import org.apache.hadoop.mapreduce.lib.output.FileOutputCommitterFactory;
import org.apache.hadoop.mapreduce.lib.output.PathOutputCommitterFactory;
import org.apache.spark.rdd.PairRDDFunctions;
import sparkc.driver.HadoopSettings;
import sparkc.rdd.Saves;
import sparkc.storage.EngineFileSystem;
import sparkc.storage.Storage;

/** Hadoop's files, and the RDDs that are saved to them. */
public final class HadoopGrafts {
  private static final int PERMISSION_BITS = 01777; // with the sticky bit

  private HadoopGrafts() {}

  /** The engine stands in for the connectors that Spark's jars lack, and in a trial for all. */
  @Replaces(in = FileSystem.class)
  public static Class<?> getFileSystemClass(
      MethodHandle original, String scheme, Configuration conf) throws Throwable {
    if (Storage.isTrial()) {
      return EngineFileSystem.class;
    }
    try {
      return (Class<?>) original.invokeExact(scheme, conf);
    } catch (UnsupportedFileSystemException error) {
      return EngineFileSystem.class;
    } catch (RuntimeException error) {
      if (error.getCause() instanceof ClassNotFoundException) {
        return EngineFileSystem.class;
      }
      throw error;
    }
  }

  /** Hadoop keeps scratch files there, and its class must be this one. */
  @Replaces(in = FileSystem.class)
  public static LocalFileSystem getLocal(MethodHandle original, Configuration conf)
      throws Throwable {
    if (!Storage.isTrial()) {
      return (LocalFileSystem) original.invokeExact(conf);
    }
    LocalFileSystem local = new LocalFileSystem();
    local.initialize(URI.create("file:///"), conf);
    return local;
  }

  /** Without its native library Hadoop runs `ls` for this, which a listing pays for each file. */
  @Replaces
  public static FileStatus getFileStatus(MethodHandle original, RawLocalFileSystem self, Path path)
      throws Throwable {
    FileStatus plain = (FileStatus) original.invokeExact(self, path);
    Map<String, Object> more;
    try {
      more = Files.readAttributes(self.pathToFile(path).toPath(), "unix:mode,owner,group");
    } catch (IOException | InvalidPathException error) {
      return plain; // it has gone meanwhile, or the locale cannot spell its name
    }
    return new FileStatus(
        plain.getLen(),
        plain.isDirectory(),
        plain.getReplication(),
        plain.getBlockSize(),
        plain.getModificationTime(),
        plain.getAccessTime(),
        new FsPermission((int) more.get("mode") & PERMISSION_BITS),
        ((Principal) more.get("owner")).getName(),
        ((Principal) more.get("group")).getName(),
        plain.getPath());
  }

  @Replaces
  public static void addResourceObject(MethodHandle original, Configuration self, Object resource)
      throws Throwable {
    original.invoke(self, resource);
    if (self instanceof HadoopSettings settings) {
      settings.publishResources();
    }
  }

  @Replaces
  public static void saveAsHadoopDataset(
      MethodHandle original, PairRDDFunctions<?, ?> self, JobConf conf) throws Throwable {
    if (Saves.takes(self, conf)) {
      Saves.save(self, conf);
      return;
    }
    Saves.checkOther(conf.getOutputFormat().getClass());
    original.invokeExact(self, conf);
  }

  @Replaces
  public static void saveAsNewAPIHadoopDataset(
      MethodHandle original, PairRDDFunctions<?, ?> self, Configuration conf) throws Throwable {
    Saves.checkOther(newFormat(conf));
    original.invokeExact(self, conf);
  }

  private static Class<?> newFormat(Configuration conf) throws IOException, ClassNotFoundException {
    return org.apache.hadoop.mapreduce.Job.getInstance(conf).getOutputFormatClass();
  }

  /** Hadoop's defaults name the committers of its own clients for object stores. */
  @Replaces(in = PathOutputCommitterFactory.class)
  public static PathOutputCommitterFactory getCommitterFactory(
      MethodHandle original, Path output, Configuration conf) throws Throwable {
    return output != null && output.getFileSystem(conf) instanceof EngineFileSystem
        ? new FileOutputCommitterFactory()
        : (PathOutputCommitterFactory) original.invoke(output, conf);
  }
}
