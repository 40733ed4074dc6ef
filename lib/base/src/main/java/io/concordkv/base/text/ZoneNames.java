package io.concordkv.base.text;

import java.time.DateTimeException;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Locale;
import java.util.Optional;

/// Reads the names of time zones, in any case.
public final class ZoneNames {
  private ZoneNames() {}

  /// The zone of a name such as `Europe/Paris` or `+02:00`, if it exists. An empty name is UTC.
  public static Optional<ZoneId> find(String name) {
    if (name.isEmpty()) {
      return Optional.of(ZoneOffset.UTC);
    }
    var known = ZoneId.getAvailableZoneIds().stream().filter(name::equalsIgnoreCase).findAny();
    try {
      return Optional.of(ZoneId.of(known.orElse(name.toUpperCase(Locale.ROOT))).normalized());
    } catch (DateTimeException _) {
      return Optional.empty();
    }
  }
}
