package sparkc.driver;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.FileUtil;
import org.apache.spark.SparkException;
import org.apache.spark.connect.proto.AddArtifactsRequest;
import org.apache.spark.connect.proto.AddArtifactsResponse;
import org.apache.spark.connect.proto.SparkConnectServiceGrpc;
import org.sparkproject.com.google.protobuf.ByteString;
import org.sparkproject.io.grpc.stub.ClientCallStreamObserver;
import org.sparkproject.io.grpc.stub.StreamObserver;
import sparkc.shared.AddedFiles;
import sparkc.shared.Failures;

/** The files that the program gives to its tasks, as artifacts of its sessions. Any thread. */
public final class SharedFiles {
  private static final int CHUNK_BYTES = 1 << 20;
  private static final int STALL_TIMEOUT_S = 300;
  private static final int DIGEST_FIELD = 1000; // sparkc_digest of ArtifactSummary

  private final Application application;
  private final Map<String, Path> added = new ConcurrentHashMap<>(); // by the artifacts' names

  private static final class Answer implements StreamObserver<AddArtifactsResponse> {
    final CompletableFuture<AddArtifactsResponse> response = new CompletableFuture<>();

    @Override
    public void onNext(AddArtifactsResponse value) {
      response.complete(value);
    }

    @Override
    public void onError(Throwable error) {
      response.completeExceptionally(error);
    }

    @Override
    public void onCompleted() {}
  }

  SharedFiles(Application application) {
    this.application = application;
  }

  // ---- uploading ----

  /** Spark's client would queue the whole file in memory. */
  private static void awaitRoom(ClientCallStreamObserver<?> call, Answer answer)
      throws InterruptedException, TimeoutException {
    long deadlineNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(STALL_TIMEOUT_S);
    while (!call.isReady() && !answer.response.isDone()) {
      if (System.nanoTime() > deadlineNs) {
        throw new TimeoutException("the server takes no more");
      }
      Thread.sleep(1);
    }
  }

  private static AddArtifactsResponse send(Session session, String name, Path file)
      throws IOException {
    long size = Files.size(file);
    long chunks = Math.max(1, (size + CHUNK_BYTES - 1) / CHUNK_BYTES);
    Answer answer = new Answer();
    var stub = SparkConnectServiceGrpc.newStub(session.client().channel());
    var call = (ClientCallStreamObserver<AddArtifactsRequest>) stub.addArtifacts(answer);
    try (InputStream in = Files.newInputStream(file)) {
      for (long i = 0; i < chunks && !answer.response.isDone(); i++) {
        byte[] data = in.readNBytes(CHUNK_BYTES);
        CRC32 crc = new CRC32();
        crc.update(data);
        var request = AddArtifactsRequest.newBuilder().setSessionId(session.sessionId());
        request.setUserContext(session.client().configuration().userContext());
        if (i == 0) {
          request.getBeginChunkBuilder().setName(name).setTotalBytes(size).setNumChunks(chunks);
        }
        (i == 0
                ? request.getBeginChunkBuilder().getInitialChunkBuilder()
                : request.getChunkBuilder())
            .setData(ByteString.copyFrom(data))
            .setCrc(crc.getValue());
        awaitRoom(call, answer);
        call.onNext(request.build());
      }
      call.onCompleted();
      AddArtifactsResponse response = answer.response.get(STALL_TIMEOUT_S, TimeUnit.SECONDS);
      if (!response.getArtifacts(0).getIsCrcSuccessful()) {
        throw new IOException(file + " was damaged on its way to the server.");
      }
      return response;
    } catch (ExecutionException | InterruptedException | TimeoutException error) {
      Throwable cause = error.getCause() == null ? error : error.getCause();
      throw new IOException("Cannot send " + name + " to the server: " + cause.getMessage(), cause);
    } finally {
      call.cancel("it has ended", null);
    }
  }

  /** Of a name that begins with "broadcasts/". Returns the digest by which tasks fetch it. */
  public String upload(String name, Path file) throws IOException {
    var unknown = send(application.session(), name, file).getArtifacts(0).getUnknownFields();
    return unknown.getField(DIGEST_FIELD).getLengthDelimitedList().get(0).toStringUtf8();
  }

  /** For a new session. */
  void sendAll(Session session) {
    try {
      for (Map.Entry<String, Path> each : added.entrySet()) {
        send(session, each.getKey(), each.getValue());
      }
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }

  // ---- addFile and addJar ----

  /** A copy among the driver's own files, since the original may change or go. */
  private Path copy(String uri, boolean isRecursive) throws IOException {
    int hash = new File(uri).exists() ? -1 : uri.lastIndexOf('#');
    String text = (hash < 0 ? uri : uri.substring(0, hash)).replaceFirst("^local:", "file:");
    var source = new org.apache.hadoop.fs.Path(text);
    source =
        source.toUri().getScheme() == null
            ? new org.apache.hadoop.fs.Path(new File(text).getAbsoluteFile().toURI())
            : source;
    var conf = application.context().hadoopSettings();
    FileSystem files = source.getFileSystem(conf);
    if (files.getFileStatus(source).isDirectory() && !isRecursive) {
      throw Failures.unchecked(
          new SparkException(
              "Added file " + source + " is a directory and recursive is not turned on."));
    }
    File target =
        new File(AddedFiles.directory(), hash < 0 ? source.getName() : uri.substring(hash + 1));
    if (!target.exists()) { // as in Spark, the first file of a name stays
      FileUtil.copy(files, source, target, false, conf);
    }
    return target.toPath();
  }

  private void share(String kind, String uri, boolean isRecursive) {
    try (Stream<Path> all = Files.walk(copy(uri, isRecursive))) {
      for (Path file : all.filter(Files::isRegularFile).toList()) {
        String name = kind + "/" + AddedFiles.directory().toPath().relativize(file);
        if (added.putIfAbsent(name, file) == null) {
          for (Session session : application.allSessions()) {
            send(session, name, file);
          }
        }
      }
    } catch (IOException error) {
      throw Failures.unchecked(error);
    }
  }

  public void addFile(String uri, boolean isRecursive) {
    share("files", uri, isRecursive);
  }

  public void addJar(String uri) {
    share("jars", uri, false);
  }

  /** Those of the setting spark.files or spark.jars, and those that were added. */
  public List<String> list(String key) {
    List<Path> all = new ArrayList<>(Launch.paths(key));
    added.forEach(
        (name, file) -> {
          if (name.startsWith(key.substring("spark.".length()))) {
            all.add(file);
          }
        });
    return all.stream().map(path -> path.toUri().toString()).toList();
  }
}
