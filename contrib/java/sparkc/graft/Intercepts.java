package sparkc.graft;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Makes a public static method the body of public instance methods in a family of Spark's classes.
 *
 * <p>It takes an Invocation, and returns the result as an Object. The build fails if none of the
 * classes has such a method.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface Intercepts {
  /** The classes are in the jar of this one, in or below its package. */
  Class<?> beside();

  /** A regular expression for their names relative to that package, with slashes. */
  String classes();

  /** A regular expression for the start of a method's name and descriptor. */
  String methods();
}
