package sparkc.graft;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Makes a public static method the body of the method of Spark or Hadoop that has its name.
 *
 * <p>Its parameters are a MethodHandle of the original if it wants that, then the instance, then
 * the arguments. An Object stands for any class. The build fails if nothing matches.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface Replaces {
  /** The name, if it is another than that of the replacement. */
  String value() default "";

  /** The class of a static method. */
  Class<?> in() default Object.class;

  /** Further arguments, which differ among overloads or releases, are left out. */
  boolean dropsRest() default false;

  /** Only some releases have the method. */
  boolean isOptional() default false;
}
