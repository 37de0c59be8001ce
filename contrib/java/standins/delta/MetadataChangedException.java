package io.delta.exceptions;

/** DELTA_METADATA_CHANGED. */
public class MetadataChangedException extends DeltaConcurrentModificationException {
  private static final long serialVersionUID = 1;

  public MetadataChangedException(String message) {
    super(message);
  }
}
