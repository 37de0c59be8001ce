package sparkc.shared;

import java.lang.invoke.MethodHandle;

/** A call of one of Spark's methods that a graft has intercepted. */
public record Invocation(MethodHandle original, Object self, String name, Object[] arguments) {
  public Class<?> resultType() {
    return original.type().returnType();
  }

  /** Runs Spark's own code. */
  public Object proceed() {
    try {
      return original.bindTo(self).invokeWithArguments(arguments);
    } catch (Throwable error) {
      throw Failures.unchecked(error);
    }
  }
}
