package sparkc.driver;

import org.apache.spark.connect.proto.ExecutePlanRequest;
import org.sparkproject.io.grpc.CallOptions;
import org.sparkproject.io.grpc.Channel;
import org.sparkproject.io.grpc.ClientCall;
import org.sparkproject.io.grpc.ClientInterceptor;
import org.sparkproject.io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import org.sparkproject.io.grpc.MethodDescriptor;

/**
 * Exempts toLocalIterator from spark.driver.maxResultSize, since it holds one batch at a time.
 * Spark's client sends the same request as for collect, so only the caller's stack tells them
 * apart.
 */
final class Iterators implements ClientInterceptor {
  private static final String ITERATED = "sparkc:iterated"; // service/results.c

  private static boolean isIterator(StackWalker.StackFrame frame) {
    return frame.getMethodName().equals("toLocalIterator")
        && frame.getClassName().startsWith("org.apache.spark.sql.");
  }

  @SuppressWarnings("deprecation") // of source_info
  private static ExecutePlanRequest mark(ExecutePlanRequest request) {
    if (!request.getPlan().hasRoot()
        || !StackWalker.getInstance().walk(frames -> frames.anyMatch(Iterators::isIterator))) {
      return request;
    }
    ExecutePlanRequest.Builder marked = request.toBuilder();
    marked.getPlanBuilder().getRootBuilder().getCommonBuilder().setSourceInfo(ITERATED);
    return marked.build();
  }

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
      @Override
      @SuppressWarnings("unchecked")
      public void sendMessage(Q message) {
        super.sendMessage(
            message instanceof ExecutePlanRequest request ? (Q) mark(request) : message);
      }
    };
  }
}
