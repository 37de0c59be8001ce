package io.delta.exceptions;

/** DELTA_PROTOCOL_CHANGED. */
public class ProtocolChangedException extends DeltaConcurrentModificationException {
  private static final long serialVersionUID = 1;

  public ProtocolChangedException(String message) {
    super(message);
  }
}
