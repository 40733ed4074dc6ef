package example;

/// The plugin has another class with this name.
public final class Origin {
  private Origin() {}

  public static String name() {
    return "program";
  }
}
