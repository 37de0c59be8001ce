package sparkc.driver;

import java.util.List;
import org.apache.spark.connect.proto.ExecutePlanRequest;
import org.apache.spark.connect.proto.ExecutePlanResponse;
import org.sparkproject.io.grpc.CallOptions;
import org.sparkproject.io.grpc.Channel;
import org.sparkproject.io.grpc.ClientCall;
import org.sparkproject.io.grpc.ClientInterceptor;
import org.sparkproject.io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import org.sparkproject.io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import org.sparkproject.io.grpc.Metadata;
import org.sparkproject.io.grpc.MethodDescriptor;
import sparkc.shared.Accumulators;
import sparkc.shared.Loader;

/** Adds to requests what Spark's client does not send, and takes accumulators out of responses. */
final class Calls implements ClientInterceptor {
  private static final String ITERATED = "sparkc:iterated"; // service/results.c
  private static final String UPDATES = "__python_accumulator__"; // service/accumulators.c

  private final Application application;
  private final BatchFunctions batches;

  Calls(Application application, BatchFunctions batches) {
    this.application = application;
    this.batches = batches;
  }

  private static boolean isIterator(StackWalker.StackFrame frame) {
    return frame.getMethodName().equals("toLocalIterator")
        && frame.getClassName().startsWith("org.apache.spark.sql.");
  }

  /**
   * toLocalIterator is exempt from spark.driver.maxResultSize, since it holds one batch at a time.
   * Its request is that of collect, so only the caller's stack tells them apart.
   */
  private ExecutePlanRequest complete(ExecutePlanRequest request) {
    Loader.noteProgramsClasses();
    ExecutePlanRequest.Builder changed =
        batches.rewrite(request).toBuilder().addAllTags(application.labels.asTags());
    if (request.getPlan().hasRoot()
        && StackWalker.getInstance().walk(frames -> frames.anyMatch(Calls::isIterator))) {
      Session.mark(changed.getPlanBuilder().getRootBuilder(), ITERATED);
    }
    return changed.build();
  }

  private ExecutePlanResponse receive(ExecutePlanResponse response) {
    batches.observe(response);
    List<ExecutePlanResponse.ObservedMetrics> metrics = response.getObservedMetricsList();
    if (metrics.isEmpty() || !metrics.get(0).getName().equals(UPDATES)) {
      return response;
    }
    metrics
        .get(0)
        .getValuesList()
        .forEach(each -> Accumulators.merge(each.getBinary().toByteArray()));
    return response.toBuilder().clearObservedMetrics().build();
  }

  @Override
  @SuppressWarnings("unchecked")
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    // The server frees a plan when it is unreachable here, so a call holds on to its request.
    Object[] request = {null};
    return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
      @Override
      public void start(Listener<R> listener, Metadata headers) {
        super.start(
            new SimpleForwardingClientCallListener<>(listener) {
              @Override
              public void onMessage(R message) {
                request[0] = null;
                super.onMessage(
                    message instanceof ExecutePlanResponse own ? (R) receive(own) : message);
              }
            },
            headers);
      }

      @Override
      public void sendMessage(Q message) {
        request[0] = message;
        super.sendMessage(message instanceof ExecutePlanRequest own ? (Q) complete(own) : message);
      }
    };
  }
}
