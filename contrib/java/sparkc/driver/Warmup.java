package sparkc.driver;

import java.net.URI;
import java.util.List;
import org.sparkproject.io.grpc.ConnectivityState;
import org.sparkproject.io.grpc.ManagedChannel;
import org.sparkproject.io.grpc.ManagedChannelBuilder;

/**
 * Sets up the classes that a first query needs, while the program's thread sets up Spark's. They
 * are libraries whose initializers refer to none of those, so the threads cannot deadlock.
 */
final class Warmup {
  private static final String SHADED = "org.sparkproject.";

  /** These do not log, so the program may still configure logging. */
  private static final List<String> EARLY =
      List.of(
          "org.apache.spark.connect.proto.Base",
          "org.apache.spark.connect.proto.ExecutePlanRequest",
          "org.apache.spark.connect.proto.ExecutePlanResponse",
          "org.apache.spark.connect.proto.Relation$Builder",
          "org.apache.spark.connect.proto.Expression$Builder",
          "org.apache.spark.connect.proto.Command$Builder",
          SHADED + "org.apache.arrow.vector.types.pojo.Schema");

  private static final List<String> LATE =
      List.of(
          SHADED + "io.grpc.netty.NettyChannelBuilder",
          SHADED + "io.netty.buffer.PooledByteBufAllocator",
          SHADED + "io.netty.channel.socket.nio.NioSocketChannel",
          SHADED + "io.grpc.netty.NettyClientHandler",
          SHADED + "io.netty.handler.codec.http2.HpackStaticTable",
          "sparkc.worker.Channel",
          SHADED + "org.apache.arrow.vector.types.Types$MinorType",
          SHADED + "org.apache.arrow.vector.complex.StructVector");

  private Warmup() {}

  private static void start(List<String> names) {
    Application.startThread(
        "sparkc-warmup",
        () -> {
          for (String name : names) {
            try {
              Class.forName(name);
            } catch (ClassNotFoundException otherRelease) {
              // it is loaded when it is needed
            }
          }
        });
  }

  static void beforeMain() {
    start(EARLY);
  }

  static void beforeServer() {
    start(LATE);
  }

  /** The first connection of a JVM loads some 700 classes, which the first query would wait for. */
  static void connect(String url) {
    Application.startThread(
        "sparkc-warmup",
        () -> {
          URI address = URI.create(url);
          ManagedChannel channel =
              ManagedChannelBuilder.forAddress(address.getHost(), address.getPort())
                  .usePlaintext()
                  .build();
          closeWhenSettled(channel, channel.getState(true));
        });
  }

  private static void closeWhenSettled(ManagedChannel channel, ConnectivityState state) {
    if (state == ConnectivityState.IDLE || state == ConnectivityState.CONNECTING) {
      channel.notifyWhenStateChanged(
          state, () -> closeWhenSettled(channel, channel.getState(false)));
    } else {
      channel.shutdownNow();
    }
  }
}
