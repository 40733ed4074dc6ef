package io.concordkv.server.shadow;

import io.concordkv.proto.v1.ShadowStatus;
import io.concordkv.shadow.ShadowReports;
import java.util.Locale;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// Logs the phases and the recorded losses of shadows, whose status ends with the shadow. It omits
/// the texts of replicators, which a tenant can choose.
///
/// @param out takes whether a line is a warning, and its text
record ShadowLog(BiConsumer<Boolean, String> out) {
  /// Logs the differences between two samples, which are by keyspace.
  void compare(Map<String, ShadowStatus> before, Map<String, ShadowStatus> now) {
    now.forEach((keyspace, status) -> compare(keyspace, before.get(keyspace), status));
    before.keySet().stream()
        .filter(keyspace -> !now.containsKey(keyspace))
        .forEach(keyspace ->
            out.accept(false, "this member no longer has a shadow keyspace=" + keyspace));
  }

  private void compare(String keyspace, @Nullable ShadowStatus before, ShadowStatus now) {
    if (before == null || !phase(before).equals(phase(now))) {
      out.accept(
          false,
          "shadow keyspace=%s phase=%s revision=%d"
              .formatted(keyspace, phase(now), now.getRevision()));
    }
    int losses = now.getReport().getLossesCount();
    boolean wasOpen = before != null && ShadowReports.needsAcknowledgement(before);
    if (ShadowReports.needsAcknowledgement(now)) {
      if (before == null || !wasOpen || before.getReport().getLossesCount() != losses) {
        out.accept(
            true,
            "acknowledged writes of a shadow may be missing; see `concord shadow status` keyspace=%s losses=%d"
                .formatted(keyspace, losses));
      }
    } else if (wasOpen) {
      out.accept(false, "the doubts of a shadow are acknowledged or resolved keyspace=" + keyspace);
    }
  }

  private static String phase(ShadowStatus status) {
    var report = status.getReport();
    return report.getPhase().name().toLowerCase(Locale.ROOT) + " reversed=" + report.getReversed();
  }
}
