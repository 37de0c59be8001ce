package io.delta.exceptions;

/** DELTA_CONCURRENT_APPEND. */
public class ConcurrentAppendException extends DeltaConcurrentModificationException {
  private static final long serialVersionUID = 1;

  public ConcurrentAppendException(String message) {
    super(message);
  }
}
