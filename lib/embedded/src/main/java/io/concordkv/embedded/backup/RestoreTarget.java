package io.concordkv.embedded.backup;

import java.time.Instant;

/// The point up to which a store is restored.
public sealed interface RestoreTarget {
  /// Everything in the backup and the archive.
  record Latest() implements RestoreTarget {}

  /// The content after the commit `number`.
  record Commit(long number) implements RestoreTarget {}

  /// The content at `instant`: all groups of commits written then or before.
  record Time(Instant instant) implements RestoreTarget {}

  RestoreTarget LATEST = new Latest();

  static RestoreTarget commit(long number) {
    return new Commit(number);
  }

  static RestoreTarget time(Instant instant) {
    return new Time(instant);
  }
}
