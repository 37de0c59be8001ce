package io.delta.exceptions;

/** DELTA_CONCURRENT_TRANSACTION. */
public class ConcurrentTransactionException extends DeltaConcurrentModificationException {
  private static final long serialVersionUID = 1;

  public ConcurrentTransactionException(String message) {
    super(message);
  }
}
