package io.concordkv.sim.check;

import io.concordkv.base.Check;

/// One call of one client to one key, with its outcome.
///
/// @param invoked the time of the request, on any scale that all calls share
/// @param returned the time of the response; [#NEVER] without a response
public record RecordedCall(
    int client, String key, KeyAction action, CallOutcome outcome, long invoked, long returned) {
  public static final long ABSENT = 0;
  public static final long NEVER = Long.MAX_VALUE;

  public RecordedCall {
    Check.that(invoked <= returned, "a call is answered after it was made");
    Check.that(
        outcome instanceof CallOutcome.Unknown == (returned == NEVER),
        "a call has an outcome if it returned, and only then");
  }

  public boolean unknown() {
    return returned == NEVER;
  }

  @Override
  public String toString() {
    return "[%d..%s] client %d: %s %s -> %s"
        .formatted(invoked, unknown() ? "" : returned, client, key, action, outcome);
  }
}
