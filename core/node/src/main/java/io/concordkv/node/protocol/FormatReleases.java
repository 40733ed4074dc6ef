package io.concordkv.node.protocol;

import java.util.NavigableMap;
import java.util.TreeMap;

/// Relates data formats to release versions, for messages. This class is internal.
public final class FormatReleases {
  /// The first release of each format, as in docs/formats/versions.md.
  private static final NavigableMap<Integer, String> FIRST_RELEASES = new TreeMap<>();

  static {
    FIRST_RELEASES.put(10, "1.0.0");
    FIRST_RELEASES.put(11, "1.1.0");
    FIRST_RELEASES.put(12, "1.2.0");
    FIRST_RELEASES.put(13, "1.2.0");
    FIRST_RELEASES.put(14, "2.0.0");
    FIRST_RELEASES.put(15, "2.0.0");
  }

  private FormatReleases() {}

  /// Returns a text such as `format 10 (since release 1.0.0)`. A format without a known release is
  /// placed before the next release, or after the last one.
  public static String describe(int format) {
    var next = FIRST_RELEASES.ceilingEntry(format);
    var release =
        next == null
            ? "after release " + FIRST_RELEASES.lastEntry().getValue()
            : (next.getKey() == format ? "since release " : "before release ") + next.getValue();
    return "format " + format + " (" + release + ")";
  }

  /// Describes the newest format that this build knows.
  public static String newest() {
    return describe(ClusterFeature.FORMAT_VERSION);
  }
}
