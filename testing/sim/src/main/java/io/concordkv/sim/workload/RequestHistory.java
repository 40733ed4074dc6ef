package io.concordkv.sim.workload;

import io.concordkv.sim.check.CallOutcome;
import io.concordkv.sim.check.KeyAction;
import io.concordkv.sim.check.RecordedCall;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/// All requests of clients with their responses, ordered by one logical clock.
final class RequestHistory {
  private final List<RecordedCall> calls = new ArrayList<>();
  private long moment;
  private int unknown;

  long now() {
    return ++moment;
  }

  void answered(int client, String key, KeyAction action, CallOutcome outcome, long invoked) {
    calls.add(new RecordedCall(client, key, action, outcome, invoked, now()));
  }

  void unanswered(int client, String key, KeyAction action, long invoked) {
    unknown++;
    calls.add(
        new RecordedCall(
            client, key, action, new CallOutcome.Unknown(), invoked, RecordedCall.NEVER));
  }

  /// Records a call as open, until the returned function gets its outcome.
  Consumer<CallOutcome> pending(int client, String key, KeyAction action, long invoked) {
    int place = calls.size();
    unanswered(client, key, action, invoked);
    return outcome -> {
      unknown--;
      calls.set(place, new RecordedCall(client, key, action, outcome, invoked, now()));
    };
  }

  List<RecordedCall> calls() {
    return calls;
  }

  int unknown() {
    return unknown;
  }
}
