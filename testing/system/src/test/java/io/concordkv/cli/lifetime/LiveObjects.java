package io.concordkv.cli.lifetime;

import java.lang.management.ManagementFactory;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.management.JMException;
import javax.management.ObjectName;

/// Counts the reachable objects of this process that have a lifetime. These are the instances of
/// all classes of the project with a method `close`, `stop` or `end`, so a new class needs no
/// entry.
final class LiveObjects {
  private static final Set<String> ENDINGS = Set.of("close", "stop", "end");

  /// Classes of libraries, and registered observers without such a method.
  private static final Set<String> OTHERS =
      Set.of(
          "java.lang.VirtualThread",
          "io.grpc.internal.ManagedChannelImpl",
          "org.apache.lucene.index.IndexWriter",
          "io.concordkv.edge.call.LeaderRule",
          "io.concordkv.edge.call.TenantAccess");

  private static final Pattern ROW =
      Pattern.compile("(?m)^ *\\d+: +(\\d+) +\\d+ +([\\w.$]+)(?: |$)");

  private LiveObjects() {}

  /// Collects the garbage, and returns the number of instances by the name of their class.
  static Map<String, Integer> count() {
    var counts = new TreeMap<String, Integer>();
    ROW.matcher(histogram())
        .results()
        .filter(row -> hasLifetime(row.group(2)))
        .forEach(row -> counts.merge(row.group(2), Integer.parseInt(row.group(1)), Integer::sum));
    return counts;
  }

  private static boolean hasLifetime(String name) {
    if (OTHERS.contains(name)) {
      return true;
    }
    try {
      return name.startsWith("io.concordkv.")
          && Stream.of(Class.forName(name).getDeclaredMethods())
              .anyMatch(method ->
                  ENDINGS.contains(method.getName()) && method.getReturnType() == void.class);
    } catch (ClassNotFoundException ofPlugin) {
      return false;
    }
  }

  private static String histogram() {
    try {
      return (String)
          ManagementFactory.getPlatformMBeanServer()
              .invoke(
                  new ObjectName("com.sun.management:type=DiagnosticCommand"),
                  "gcClassHistogram",
                  new Object[] {new String[0]},
                  new String[] {String[].class.getName()});
    } catch (JMException e) {
      throw new IllegalStateException(e);
    }
  }
}
