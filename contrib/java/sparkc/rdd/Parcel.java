package sparkc.rdd;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.Serializable;
import java.lang.ref.Cleaner;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import sparkc.driver.Application;
import sparkc.shared.Unreachable;
import sparkc.worker.Job;

/**
 * Bytes for tasks. A few travel inside the function. More are a file in local mode, and otherwise
 * an artifact that each executor fetches once. Those last while the driver's object is reachable.
 */
final class Parcel implements Serializable {
  private static final long serialVersionUID = 1;
  private static final int INLINE_BYTES_MAX = 128 << 10;
  private static final int BUFFER_BYTES = 64 << 10;
  private static final AtomicLong NUMBERS = new AtomicLong();

  private byte[] bytes;
  private String path;
  private String digest;
  private transient String artifact;
  private transient Cleaner.Cleanable removal;

  private Parcel() {}

  /** Closing it does nothing. After a failure the file goes with the parcel. */
  static final class Writer extends OutputStream {
    private final Parcel parcel = new Parcel();
    private final Application application;
    private final long number = NUMBERS.incrementAndGet();
    private final ByteArrayOutputStream first = new ByteArrayOutputStream();
    private OutputStream to = first;
    private Path file;

    Writer(Application application) {
      this.application = application;
    }

    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] more, int start, int length) throws IOException {
      if (file == null
          && (long) first.size() + length > INLINE_BYTES_MAX
          && !application.isRemote()) {
        Path own = file = application.temporaryFile("parcel-" + number);
        to = new BufferedOutputStream(new FileOutputStream(file.toFile()), BUFFER_BYTES);
        parcel.removal = Unreachable.then(parcel, () -> own.toFile().delete());
        first.writeTo(to);
      }
      to.write(more, start, length);
    }

    Parcel finish() throws IOException {
      to.close();
      if (file == null) {
        parcel.bytes = first.toByteArray();
      } else if (application.isLocal()) {
        parcel.path = file.toString();
      } else {
        parcel.artifact = "broadcasts/" + number;
        parcel.digest = application.files.upload(parcel.artifact, file);
        Files.delete(file);
        parcel.removal = application.releases.later(parcel, "destroy:" + parcel.artifact, true);
      }
      return parcel;
    }
  }

  boolean isInline() {
    return bytes != null;
  }

  /** Executors drop their copies, and may fetch them again. */
  void evict(Application application) {
    if (artifact != null) {
      application.releases.now("unpersist:" + artifact);
    }
  }

  /** In the application's JVM, when no task needs it any more. */
  void destroy() {
    if (removal != null) {
      removal.clean();
    }
  }

  InputStream open(Job job) throws IOException {
    if (bytes != null) {
      return new ByteArrayInputStream(bytes);
    }
    String copy = path == null ? job.fetch(digest) : path;
    if (copy.isEmpty()) {
      throw new IOException("The driver has destroyed a broadcast variable that this task uses.");
    }
    return new BufferedInputStream(new FileInputStream(copy), BUFFER_BYTES);
  }
}
