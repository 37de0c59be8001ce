package sparkc.shared;

import java.lang.ref.Cleaner;

/** The one thread that acts when the program has dropped an object. */
public final class Unreachable {
  private static final Cleaner CLEANER = Cleaner.create();

  private Unreachable() {}

  /** `action` must not refer to the object, and must not block. It runs once, at `clean` too. */
  public static Cleaner.Cleanable then(Object object, Runnable action) {
    return CLEANER.register(object, action);
  }
}
