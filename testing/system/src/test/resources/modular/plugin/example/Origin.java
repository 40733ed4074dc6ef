package example;

/// The program has another class with this name.
public final class Origin {
  private Origin() {}

  public static String name() {
    return "plugin";
  }
}
