package sparkc.connector;

import java.util.Optional;
import org.apache.spark.sql.connector.read.Scan;
import org.apache.spark.sql.connector.read.streaming.AcceptsLatestSeenOffset;
import org.apache.spark.sql.connector.read.streaming.MicroBatchStream;
import org.apache.spark.sql.connector.read.streaming.Offset;
import org.apache.spark.sql.connector.read.streaming.ReadLimit;
import org.apache.spark.sql.connector.read.streaming.ReportsSourceMetrics;
import org.apache.spark.sql.connector.read.streaming.SupportsAdmissionControl;
import org.apache.spark.sql.connector.read.streaming.SupportsTriggerAvailableNow;
import sparkc.worker.Fields;

/** The streaming source of one query. */
final class MicroBatches {
  private final Scan scan;
  private final MicroBatchStream stream;
  private final String trigger;
  private Offset initial;
  private boolean hasOffered;

  MicroBatches(Instance instance, Fields request) {
    scan = instance.table().newScanBuilder(instance.source().optionsV2()).build();
    stream = scan.toMicroBatchStream(request.text("checkpoint"));
    String seen = request.has("end") ? "end" : "start"; // the last one in the checkpoint
    if (stream instanceof AcceptsLatestSeenOffset accepting && request.has(seen)) {
      accepting.setLatestSeenOffset(offset(request, seen));
    }
    boolean endsItself = stream instanceof SupportsTriggerAvailableNow;
    // As in Spark, any other source gives all that it has in one batch.
    trigger =
        request.text("trigger").equals("availableNow") && !endsItself
            ? "once"
            : request.text("trigger");
    if (trigger.equals("availableNow")) {
      ((SupportsTriggerAvailableNow) stream).prepareForTriggerAvailableNow();
    }
  }

  private Offset offset(Fields request, String key) {
    if (request.has(key)) {
      return stream.deserializeOffset(request.text(key));
    }
    return initial = initial == null ? stream.initialOffset() : initial;
  }

  Fields.Builder offer(Fields request) {
    Fields.Builder reply = new Fields.Builder();
    if (hasOffered && trigger.equals("once")) {
      return reply;
    }
    Offset start = offset(request, "start");
    Offset end =
        stream instanceof SupportsAdmissionControl limited
            ? limited.latestOffset(
                start,
                trigger.equals("once") ? ReadLimit.allAvailable() : limited.getDefaultReadLimit())
            : stream.latestOffset();
    hasOffered = true;
    if (end == null) {
      return reply;
    }
    reply.put("end", end.json());
    if (stream instanceof SupportsAdmissionControl limited) {
      Optional.ofNullable(limited.reportLatestOffset())
          .ifPresent(last -> reply.put("latest", last.json()));
    }
    if (stream instanceof ReportsSourceMetrics reporting) {
      reporting
          .metrics(Optional.of(end))
          .forEach((key, value) -> reply.put("metric", key).put("value", String.valueOf(value)));
    }
    return reply;
  }

  /** As in Spark, a batch is committed only when the next one begins. */
  Fields.Builder plan(Fields request) {
    if (request.has("start")) {
      stream.commit(offset(request, "start"));
    }
    boolean isEmpty = !request.has("end") || request.text("end").equals(request.text("start"));
    Object[] partitions =
        isEmpty
            ? new Object[0]
            : stream.planInputPartitions(offset(request, "start"), offset(request, "end"));
    return Reader.of(scan, stream.createReaderFactory(), Source.schemaIn(request))
        .describe(partitions, new Fields.Builder());
  }

  void stop() {
    stream.stop();
  }
}
