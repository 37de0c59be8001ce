package io.delta.exceptions;

import java.util.ConcurrentModificationException;
import org.apache.spark.SparkThrowable;

/** A commit has lost against another. Programs catch it to try again. */
public abstract class DeltaConcurrentModificationException extends ConcurrentModificationException
    implements SparkThrowable {
  private static final long serialVersionUID = 1;

  public DeltaConcurrentModificationException(String message) {
    super(message);
  }

  @Override
  public String getCondition() {
    return getCause() instanceof SparkThrowable spark ? spark.getCondition() : null;
  }

  /** Returns Delta's exception for a conflict, and any other error as it is. */
  public static Throwable of(Throwable error) {
    String condition = error instanceof SparkThrowable spark ? spark.getCondition() : null;
    String text = error.getMessage();
    Throwable own =
        switch (String.valueOf(condition).replaceFirst("\\..*", "")) {
          case "DELTA_CONCURRENT_APPEND" -> new ConcurrentAppendException(text);
          case "DELTA_CONCURRENT_DELETE_READ" -> new ConcurrentDeleteReadException(text);
          case "DELTA_CONCURRENT_DELETE_DELETE" -> new ConcurrentDeleteDeleteException(text);
          case "DELTA_CONCURRENT_TRANSACTION" -> new ConcurrentTransactionException(text);
          case "DELTA_METADATA_CHANGED" -> new MetadataChangedException(text);
          case "DELTA_PROTOCOL_CHANGED" -> new ProtocolChangedException(text);
          default -> null;
        };
    return own == null ? error : own.initCause(error);
  }
}
