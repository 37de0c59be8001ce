package sparkc.rdd;

import java.io.IOException;
import java.io.Serializable;
import java.util.Set;
import java.util.UUID;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.io.compress.GzipCodec;
import org.apache.hadoop.mapred.FileAlreadyExistsException;
import org.apache.hadoop.mapred.FileOutputCommitter;
import org.apache.hadoop.mapred.FileOutputFormat;
import org.apache.hadoop.mapred.JobConf;
import org.apache.hadoop.mapred.Reporter;
import org.apache.hadoop.mapred.SequenceFileOutputFormat;
import org.apache.hadoop.mapred.TextOutputFormat;
import org.apache.hadoop.util.ReflectionUtils;
import org.apache.spark.TaskContext;
import org.apache.spark.broadcast.Broadcast;
import org.apache.spark.rdd.PairRDDFunctions;
import org.apache.spark.rdd.RDD;
import org.apache.spark.util.SerializableConfiguration;
import scala.Function2;
import scala.Tuple2;
import scala.collection.Iterator;
import scala.reflect.ClassTag$;
import sparkc.shared.Failures;
import sparkc.shared.Members;
import sparkc.storage.EngineFileSystem;
import sparkc.storage.Storage;

/**
 * Saves an RDD as text or sequence files, which the engine commits as it does Python's
 * (roles/driver/commit/parts.h). Other formats go through Hadoop's committer.
 */
public final class Saves {
  private static final Set<Class<?>> FORMATS =
      Set.of(TextOutputFormat.class, SequenceFileOutputFormat.class);
  private static final String MARKS_SUCCESS = "mapreduce.fileoutputcommitter.marksuccessfuljobs";

  private Saves() {}

  /** `upload` is the token of one that the commit completes; else empty. */
  private record Staged(String name, byte[] upload) implements Serializable {}

  /** Each attempt writes a file of its own. */
  private record Write(
      Broadcast<SerializableConfiguration> settings,
      String staging,
      String extension,
      boolean uploads)
      implements Function2<TaskContext, Iterator<Tuple2<Object, Object>>, Staged>, Serializable {
    @SuppressWarnings("unchecked")
    private Staged write(TaskContext task, Iterator<Tuple2<Object, Object>> pairs)
        throws IOException {
      JobConf conf = new JobConf(settings.value().value());
      String name = UUID.randomUUID().toString();
      Path file = new Path(staging, name + extension);
      conf.setOutputCommitter(NoCommitter.class);
      conf.set("mapreduce.output.fileoutputformat.outputdir", staging);
      conf.set("mapreduce.task.attempt.id", "attempt_0_0000_m_000000_0");
      String last = String.format("part-%05d%s", task.partitionId(), extension);
      EngineFileSystem.Upload upload =
          EngineFileSystem.divert(
              file, uploads ? new Path(file.getParent().getParent(), last) : null);
      try {
        var out = conf.getOutputFormat().getRecordWriter(null, conf, name, Reporter.NULL);
        try {
          while (pairs.hasNext()) {
            Tuple2<Object, Object> pair = pairs.next();
            out.write(pair._1(), pair._2());
          }
        } finally {
          out.close(Reporter.NULL);
        }
      } finally {
        upload.end();
      }
      return new Staged(file.getName(), upload.token());
    }

    @Override
    public Staged apply(TaskContext task, Iterator<Tuple2<Object, Object>> pairs) {
      try {
        return write(task, pairs);
      } catch (IOException error) {
        throw Failures.unchecked(error);
      }
    }
  }

  /** With it, Hadoop's formats write into the directory itself. */
  public static final class NoCommitter extends org.apache.hadoop.mapred.OutputCommitter {
    public NoCommitter() {}

    @Override
    public void setupJob(org.apache.hadoop.mapred.JobContext job) {}

    @Override
    public void setupTask(org.apache.hadoop.mapred.TaskAttemptContext task) {}

    @Override
    public boolean needsTaskCommit(org.apache.hadoop.mapred.TaskAttemptContext task) {
      return false;
    }

    @Override
    public void commitTask(org.apache.hadoop.mapred.TaskAttemptContext task) {}

    @Override
    public void abortTask(org.apache.hadoop.mapred.TaskAttemptContext task) {}
  }

  @SuppressWarnings("unchecked")
  private static RDD<Tuple2<Object, Object>> rddOf(PairRDDFunctions<?, ?> pairs) {
    return (RDD<Tuple2<Object, Object>>)
        Members.get(Members.field(pairs.getClass(), "self"), pairs);
  }

  /** The engine writes only a new directory, and only where Hadoop reaches the same files. */
  public static boolean takes(PairRDDFunctions<?, ?> pairs, JobConf conf) throws IOException {
    Path directory = FileOutputFormat.getOutputPath(conf);
    if (directory == null
        || !FORMATS.contains(conf.getOutputFormat().getClass())
        || conf.getOutputCommitter().getClass() != FileOutputCommitter.class
        || !rddOf(pairs).conf().getBoolean("spark.hadoop.validateOutputSpecs", true)) {
      return false;
    }
    FileSystem files = directory.getFileSystem(conf);
    return files instanceof EngineFileSystem || files.getUri().getScheme().equals("file");
  }

  public static void checkOther(Class<?> format) {
    boolean writesFiles =
        FileOutputFormat.class.isAssignableFrom(format)
            || org.apache.hadoop.mapreduce.lib.output.FileOutputFormat.class.isAssignableFrom(
                format);
    if (Storage.isTrial() && !writesFiles) {
      throw Failures.unsupported(
          "A trial cannot divert what " + format.getName() + " writes. Save the RDD to files.");
    }
  }

  /** The name of a sequence file says nothing of its codec. */
  private static String extensionOf(JobConf conf) {
    if (!FileOutputFormat.getCompressOutput(conf)
        || !(conf.getOutputFormat() instanceof TextOutputFormat)) {
      return "";
    }
    var codec = FileOutputFormat.getOutputCompressorClass(conf, GzipCodec.class);
    return ReflectionUtils.newInstance(codec, conf).getDefaultExtension();
  }

  private static void claim(FileSystem files, Path directory) throws IOException {
    boolean isNew =
        files instanceof EngineFileSystem
            ? !files.exists(directory)
            : new java.io.File(directory.toUri().getPath()).mkdirs();
    if (!isNew && files.exists(directory)) {
      throw new FileAlreadyExistsException("Output directory " + directory + " already exists");
    }
  }

  public static void save(PairRDDFunctions<?, ?> pairs, JobConf conf) throws IOException {
    RDD<Tuple2<Object, Object>> rdd = rddOf(pairs);
    FileSystem files = FileOutputFormat.getOutputPath(conf).getFileSystem(conf);
    Path directory = files.makeQualified(FileOutputFormat.getOutputPath(conf));
    String path = EngineFileSystem.textOf(directory);
    rdd.partitions(); // a missing input must not leave a directory
    try (Storage storage = new Storage(conf)) {
      boolean uploads = storage.isObjectStore(path);
      storage.ask("check", path);
      if (!(files instanceof EngineFileSystem) && !directory.isRoot()) {
        storage.ask("mkdir", EngineFileSystem.textOf(directory.getParent())); // under the umask
      }
      claim(files, directory);
      String staging = new Path(Storage.text(storage.ask("begin", path).get(0))).getName();
      var settings =
          rdd.context()
              .broadcast(
                  new SerializableConfiguration(conf),
                  ClassTag$.MODULE$.<SerializableConfiguration>apply(
                      SerializableConfiguration.class));
      Write write =
          new Write(settings, new Path(directory, staging).toString(), extensionOf(conf), uploads);
      Object results =
          rdd.context().runJob(rdd, write, ClassTag$.MODULE$.<Staged>apply(Staged.class));
      for (Staged file : (Staged[]) results) {
        storage.ask("add", file.name(), file.upload());
      }
      String reader = conf.getOutputFormat() instanceof TextOutputFormat ? "text" : "";
      storage.ask("commit", conf.get(MARKS_SUCCESS, "true"), reader);
    }
  }
}
