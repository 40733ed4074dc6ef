package io.concordkv.plugin;

import java.io.IOException;
import java.time.Duration;

/// A failed delivery of a [ChangeSink] that says how to continue. Users see its message. Since
/// version 2 of the API.
public final class DeliveryException extends IOException {
  public enum Kind {
    /// The receiver is down or busy. The same changes follow after a pause.
    UNAVAILABLE,
    /// Fewer changes follow. If it was only one, the sink ends.
    TOO_LARGE,
    /// The receiver wants no further changes. The sink ends.
    GONE
  }

  private final Kind kind;
  private final Duration pause;

  public DeliveryException(Kind kind, String message) {
    this(kind, message, Duration.ZERO);
  }

  /// @param pause the least time until the next attempt; at most one hour counts
  public DeliveryException(Kind kind, String message, Duration pause) {
    super(message);
    this.kind = kind;
    this.pause = pause;
  }

  public Kind kind() {
    return kind;
  }

  public Duration pause() {
    return pause;
  }
}
