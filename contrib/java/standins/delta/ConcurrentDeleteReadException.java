package io.delta.exceptions;

/** DELTA_CONCURRENT_DELETE_READ. */
public class ConcurrentDeleteReadException extends DeltaConcurrentModificationException {
  private static final long serialVersionUID = 1;

  public ConcurrentDeleteReadException(String message) {
    super(message);
  }
}
