package io.concordkv.member.options;

import io.concordkv.member.config.ConfigException;
import io.concordkv.member.config.ServerSetting;
import io.concordkv.member.config.ServerSettings;
import io.concordkv.node.placement.BalancingStrategy;
import java.util.Arrays;
import java.util.Collections;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Reads the settings that spread the replicas of keyspaces over the members.
final class PlacementSettings {
  private static final String OFF = "off";

  private PlacementSettings() {}

  static SortedMap<String, String> labels(ServerSettings settings) {
    var labels = new TreeMap<String, String>();
    for (var label : settings.list(ServerSetting.NODE_LABELS)) {
      int equals = label.indexOf('=');
      if (equals <= 0) {
        throw new ConfigException(
            "%s: \"%s\" is not of the form zone=a"
                .formatted(settings.origin(ServerSetting.NODE_LABELS), label));
      }
      // Kubernetes gives a pod an empty zone if its node has none.
      if (equals < label.length() - 1) {
        labels.put(label.substring(0, equals), label.substring(equals + 1));
      }
    }
    return Collections.unmodifiableSortedMap(labels);
  }

  /// Returns the strategy, or null if the leader moves no replicas to balance the members.
  static @Nullable BalancingStrategy balancing(ServerSettings settings) {
    var text = settings.text(ServerSetting.BALANCING).strip().toUpperCase(Locale.ROOT);
    if (text.equalsIgnoreCase(OFF)) {
      return null;
    }
    return Arrays.stream(BalancingStrategy.values())
        .filter(each -> each.name().equals(text))
        .findFirst()
        .orElseThrow(() ->
            new ConfigException(
                "%s: \"%s\" must be load, count, bytes or off"
                    .formatted(
                        settings.origin(ServerSetting.BALANCING),
                        settings.text(ServerSetting.BALANCING))));
  }
}
