package org.apache.spark.sql.connect.common;

import java.io.Serializable;
import org.apache.spark.sql.ForeachWriter;
import org.apache.spark.sql.catalyst.encoders.AgnosticEncoder;
import sparkc.driver.BatchFunctions;

/**
 * What Spark's client serializes for foreach and foreachBatch. The function of the latter stays in
 * this JVM. The fields are those of Spark's class, which other clients send.
 */
public final class ForeachWriterPacket implements Serializable {
  private static final long serialVersionUID = 3882541391565582579L;

  @SuppressWarnings("serial")
  private final Object foreachWriter;

  private final AgnosticEncoder<?> datasetEncoder;

  public ForeachWriterPacket(Object foreachWriter, AgnosticEncoder<?> datasetEncoder) {
    this.foreachWriter = foreachWriter;
    this.datasetEncoder = datasetEncoder;
  }

  public Object foreachWriter() {
    return foreachWriter;
  }

  public AgnosticEncoder<?> datasetEncoder() {
    return datasetEncoder;
  }

  private Object writeReplace() {
    return foreachWriter instanceof ForeachWriter
        ? this
        : BatchFunctions.keep(foreachWriter, datasetEncoder);
  }
}
