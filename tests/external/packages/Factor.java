/** In the package that Scale's depends on. */
public final class Factor {
  public static int get() {
    return 3;
  }
}
