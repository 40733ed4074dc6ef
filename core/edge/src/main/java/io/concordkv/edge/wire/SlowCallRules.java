package io.concordkv.edge.wire;

import java.time.Duration;

/// The unary calls that the log reports as slow.
///
/// @param call duration of a call
/// @param apply duration of its last step: the state machine applies the command
public record SlowCallRules(Duration call, Duration apply) {
  /// The values of etcd.
  public static final SlowCallRules DEFAULT =
      new SlowCallRules(Duration.ofMillis(300), Duration.ofMillis(100));
}
