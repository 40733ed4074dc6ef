package io.concordkv.node.copy;

import java.time.Duration;

/// The calls between the members of a cluster about copies. Their names are on the wire. Each may
/// be executed several times.
public enum MemberCall {
  STATUS,
  COMMAND,
  RECORDS,
  BASE,
  REPLAY,
  DECIDED,
  SETTLE,
  CLOSE_COPY,
  USERS,
  HASH,
  CONTENT_HASH,
  LED_POSITIONS,
  PAIR_STATUS,
  INCARNATION;

  /// The time after which a caller gives up.
  Duration timeout() {
    return Duration.ofSeconds(
        switch (this) {
          case HASH -> 600;
          case LED_POSITIONS -> 1;
          case INCARNATION -> 3;
          default -> 10;
        });
  }
}
