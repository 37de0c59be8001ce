package io.delta.exceptions;

/** DELTA_CONCURRENT_DELETE_DELETE. */
public class ConcurrentDeleteDeleteException extends DeltaConcurrentModificationException {
  private static final long serialVersionUID = 1;

  public ConcurrentDeleteDeleteException(String message) {
    super(message);
  }
}
