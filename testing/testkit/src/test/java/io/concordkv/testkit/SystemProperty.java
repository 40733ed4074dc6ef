package io.concordkv.testkit;

/// Sets system properties as the command line of a test would.
final class SystemProperty {
  private SystemProperty() {}

  /// Runs `task` with the property set and restores the old value.
  static void with(String name, String value, Runnable task) {
    var before = System.getProperty(name);
    System.setProperty(name, value);
    try {
      task.run();
    } finally {
      if (before == null) {
        System.clearProperty(name);
      } else {
        System.setProperty(name, before);
      }
    }
  }
}
