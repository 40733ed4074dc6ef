package io.concordkv.member.options;

import io.concordkv.member.config.ConfigException;
import io.concordkv.member.config.ServerSettings;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/// The value of etcd's `--feature-gates`: `Name=true,Name=false`.
final class FeatureGates {
  /// The gate that enables all others.
  private static final String ALL = "AllAlpha";

  /// The gates of etcd. Those without a flag have no effect here.
  private static final List<String> KNOWN =
      List.of(
          ALL,
          "AllBeta",
          "CompactHashCheck",
          "FastLeaseKeepAlive",
          "InitialCorruptCheck",
          "LeaseCheckpoint",
          "LeaseCheckpointPersist",
          "PriorityRequest",
          "SetMemberLocalAddr",
          "StopGRPCServiceOnDefrag",
          "TxnModeWriteWithSharedBuffer");

  private FeatureGates() {}

  /// Returns the enabled gates.
  static Set<String> of(String text, String origin) {
    var enabled = new TreeSet<String>();
    for (var part : text.split(",", -1)) {
      var gate = part.strip();
      int equals = gate.indexOf('=');
      var name = equals < 0 ? gate : gate.substring(0, equals).strip();
      if (!gate.isEmpty() && !KNOWN.contains(name)) {
        throw new ConfigException(origin + ": there is no feature gate \"" + name + "\"");
      } else if (equals > 0 && !ServerSettings.isOff(gate.substring(equals + 1))) {
        enabled.addAll(name.equals(ALL) ? KNOWN : List.of(name));
      }
    }
    return enabled;
  }
}
