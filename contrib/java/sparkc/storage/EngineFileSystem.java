package sparkc.storage;

import java.io.BufferedOutputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FSDataInputStream;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.FileAlreadyExistsException;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.FileUtil;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.PathIsNotEmptyDirectoryException;
import org.apache.hadoop.fs.permission.FsPermission;
import org.apache.hadoop.util.Progressable;
import sparkc.shared.Failures;

/** Hadoop's FileSystem on the engine's storage: S3, Azure, GCS, and all files of a trial. */
public final class EngineFileSystem extends FileSystem {
  private static final long BLOCK_BYTES = 32 << 20; // as S3A and Hadoop's local files have
  private static final int WRITE_BYTES = 1 << 20;
  private static final int IDLE_MAX = 8;
  private static final Map<Path, Upload> UPLOADS = new ConcurrentHashMap<>();

  private final Deque<Storage> idle = new ConcurrentLinkedDeque<>();
  private Map<String, String> settings;
  private URI root;
  private Path workingDirectory;
  private volatile Boolean isObjectStore; // null until it is needed

  /** The file of a task that an object store is to show only at the job's commit. */
  public static final class Upload {
    private final Path staged;
    private final Path target;
    private volatile byte[] token = {};

    private Upload(Path staged, Path target) {
      this.staged = staged;
      this.target = target;
    }

    public byte[] token() {
      return token;
    }

    public void end() {
      UPLOADS.remove(staged);
    }
  }

  public EngineFileSystem() {}

  /** Until its end, creating `staged` uploads to `target` instead, unless that is null. */
  public static Upload divert(Path staged, Path target) {
    Upload upload = new Upload(staged, target);
    if (target != null) {
      UPLOADS.put(staged, upload);
    }
    return upload;
  }

  /** A qualified path as the engine names it. */
  public static String textOf(Path path) {
    return "file".equals(path.toUri().getScheme()) ? path.toUri().getPath() : path.toString();
  }

  private String text(Path path) {
    return textOf(makeQualified(path));
  }

  @Override
  public void initialize(URI name, Configuration conf) throws IOException {
    super.initialize(name, conf);
    setConf(conf);
    settings = Storage.settingsOf(conf);
    boolean isLocal = name.getScheme().equals("file");
    root =
        URI.create(
            name.getScheme()
                + "://"
                + (name.getRawAuthority() == null ? "/" : name.getRawAuthority()));
    workingDirectory =
        new Path(
            name.getScheme(), name.getAuthority(), isLocal ? System.getProperty("user.dir") : "/");
  }

  // ---- processes ----

  private Storage borrow() throws IOException {
    Storage storage = idle.poll();
    return storage != null && storage.isAlive() ? storage : new Storage(settings);
  }

  private void giveBack(Storage storage) {
    if (idle.size() < IDLE_MAX) {
      idle.push(storage);
    } else {
      storage.close();
    }
  }

  List<byte[]> ask(Object... words) throws IOException {
    Storage storage = borrow();
    try {
      return storage.ask(words);
    } finally {
      giveBack(storage);
    }
  }

  @Override
  public void close() throws IOException {
    for (Storage storage; (storage = idle.poll()) != null; ) {
      storage.close();
    }
    super.close();
  }

  // ---- listing ----

  /** `facts` are its size, its time in microseconds and its version. */
  record Entry(String path, String[] facts, boolean isDirectory) {
    static Entry at(List<byte[]> words, int i) {
      return new Entry(
          Storage.text(words.get(i)),
          Storage.text(words.get(i + 1)).split(" "),
          Storage.text(words.get(i + 2)).equals("d"));
    }

    long size() {
      return Long.parseLong(facts[0]);
    }
  }

  private FileStatus statusOf(Entry entry, Path path) {
    long timeMs = Long.parseLong(entry.facts()[1]) / 1000;
    long size = entry.isDirectory() ? 0 : entry.size();
    return new FileStatus(size, entry.isDirectory(), 1, BLOCK_BYTES, timeMs, path);
  }

  private boolean isObjectStore() throws IOException {
    if (isObjectStore == null) {
      Storage storage = borrow();
      try {
        isObjectStore = storage.isObjectStore(text(workingDirectory));
      } finally {
        giveBack(storage);
      }
    }
    return isObjectStore;
  }

  /** In an object store a directory is a prefix, which some tools mark with an empty object. */
  @Override
  public FileStatus getFileStatus(Path path) throws IOException {
    FileStatus found = null;
    try {
      found = statusOf(Entry.at(ask("status", text(path)), 0), makeQualified(path));
    } catch (FileNotFoundException error) {
      if (!isObjectStore()) {
        throw error;
      }
    }
    if (found != null && (found.getLen() > 0 || found.isDirectory() || !isObjectStore())) {
      return found;
    }
    if (ask("find", text(path), 0, 1).isEmpty()) {
      if (found != null) {
        return found;
      }
      ask("list", text(path)); // it fails unless the directory has a marker
    }
    return new FileStatus(0, true, 1, BLOCK_BYTES, 0, makeQualified(path));
  }

  @Override
  public FileStatus[] listStatus(Path path) throws IOException {
    FileStatus own = getFileStatus(path);
    if (own.isFile()) {
      return new FileStatus[] {own};
    }
    List<FileStatus> all = new ArrayList<>();
    List<byte[]> words = ask("find", text(path), 0, 0);
    for (int i = 0; i < words.size(); i += 3) {
      Entry entry = Entry.at(words, i);
      String name = entry.path().replaceAll("/+$", "").replaceAll("(?s).*/", "");
      all.add(statusOf(entry, new Path(own.getPath(), new Path(null, null, "./" + name))));
    }
    return all.stream().sorted().toArray(FileStatus[]::new);
  }

  // ---- reading and writing ----

  @Override
  public FSDataInputStream open(Path path, int bufferBytes) throws IOException {
    Entry entry = Entry.at(ask("status", text(path)), 0);
    if (entry.isDirectory()) {
      throw new FileNotFoundException(path + " is a directory.");
    }
    return new FSDataInputStream(new RangeReader(this, entry, statistics));
  }

  /** The file appears when it is closed, and not if a write has failed. */
  private final class Writer extends OutputStream {
    private final Upload upload;
    private Storage storage = borrow();

    Writer(Path path) throws IOException {
      upload = UPLOADS.get(path);
      request(
          "create", text(upload == null ? path : upload.target), upload == null ? "" : text(path));
    }

    private List<byte[]> request(Object... words) throws IOException {
      if (storage == null) {
        throw new IOException("The stream is closed.");
      }
      try {
        return storage.ask(words);
      } catch (IOException error) {
        storage.close();
        storage = null;
        throw error;
      }
    }

    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int start, int length) throws IOException {
      for (int done = 0; done < length; done += WRITE_BYTES) {
        int from = start + done;
        request(
            "write", Arrays.copyOfRange(bytes, from, from + Math.min(length - done, WRITE_BYTES)));
      }
    }

    @Override
    public void close() throws IOException {
      if (storage != null) {
        byte[] token = request("finish").get(0);
        if (upload != null) {
          upload.token = token;
        }
        giveBack(storage);
        storage = null;
      }
    }
  }

  @Override
  public FSDataOutputStream create(
      Path path,
      FsPermission permission,
      boolean overwrites,
      int bufferBytes,
      short replication,
      long blockBytes,
      Progressable progress)
      throws IOException {
    if (!overwrites && exists(path)) {
      throw new FileAlreadyExistsException(path + " already exists.");
    }
    Path file = makeQualified(path);
    if (root.getScheme().equals("file")) {
      mkdirs(file.getParent());
    }
    return new FSDataOutputStream(
        new BufferedOutputStream(new Writer(file), WRITE_BYTES), statistics);
  }

  @Override
  public boolean createNewFile(Path path) throws IOException {
    if (exists(path)) {
      return false;
    }
    if (root.getScheme().equals("file")) {
      mkdirs(makeQualified(path).getParent());
    }
    return ask("create_new", text(path)).get(0).length > 0;
  }

  @Override
  public FSDataOutputStream append(Path path, int bufferBytes, Progressable progress) {
    throw Failures.unsupported("Cannot append to " + path + ". Write another file.");
  }

  // ---- changing ----

  @Override
  public boolean mkdirs(Path path, FsPermission permission) throws IOException {
    ask("mkdir", text(path));
    return true;
  }

  /** As in HDFS, it does not replace a file, and moves into a directory. */
  @Override
  public boolean rename(Path from, Path to) throws IOException {
    Path target = exists(to) && getFileStatus(to).isDirectory() ? new Path(to, from.getName()) : to;
    if (!exists(from) || exists(target)) {
      return false;
    }
    if (!isObjectStore()) {
      ask("move", text(from), text(target));
      return true;
    }
    boolean isInside = (text(target) + "/").startsWith(text(from) + "/");
    return !isInside
        && (movesAtomically(from, target)
            || FileUtil.copy(this, from, this, target, false, getConf()) && delete(from, true));
  }

  /**
   * Of the object stores, only Azure's hierarchical namespace can. It needs the target's parent.
   */
  private boolean movesAtomically(Path from, Path to) throws IOException {
    if (!root.getScheme().startsWith("abfs") || Storage.isTrial()) {
      return false;
    }
    Path parent = makeQualified(to).getParent();
    if (!parent.isRoot() && !exists(parent)) {
      mkdirs(parent);
    }
    try {
      ask("move", text(from), text(to));
      return true;
    } catch (IOException error) {
      if (String.valueOf(error.getMessage()).startsWith("[UNSUPPORTED_FEATURE]")) {
        return false;
      }
      throw error;
    }
  }

  @Override
  public boolean delete(Path path, boolean isRecursive) throws IOException {
    if (!exists(path)) {
      return false;
    }
    if (!isRecursive && getFileStatus(path).isDirectory() && listStatus(path).length > 0) {
      throw new PathIsNotEmptyDirectoryException(path.toString());
    }
    ask(getFileStatus(path).isFile() ? "remove_files" : "remove_tree", text(path));
    return true;
  }

  @Override
  public URI getUri() {
    return root;
  }

  @Override
  public String getScheme() {
    return root.getScheme();
  }

  @Override
  public String getCanonicalServiceName() {
    return null; // it has no delegation tokens
  }

  @Override
  public Path getWorkingDirectory() {
    return workingDirectory;
  }

  @Override
  public void setWorkingDirectory(Path directory) {
    workingDirectory = makeQualified(directory);
  }
}
