package io.concordkv.member.discovery;

import java.security.Security;
import java.util.List;

/// The caches of Java and gRPC for host names. They keep the old address of a member for 30 s, and
/// a failed lookup for 10 s, without its reason.
public final class NameCaches {
  private NameCaches() {}

  /// Turns them off, unless the JVM's options set them. Call it before the first lookup of the
  /// process.
  public static void disable() {
    for (var kind : List.of("ttl", "negative.ttl")) {
      var name = "networkaddress.cache." + kind;
      var seconds = System.getProperty(name, System.getProperty("sun.net.inetaddr." + kind, "0"));
      // Java reads the security property, and gRPC the system property.
      Security.setProperty(name, seconds);
      System.setProperty(name, seconds);
    }
  }
}
