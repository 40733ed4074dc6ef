package io.concordkv.sim.workload;

import io.concordkv.sim.check.CallOutcome;
import io.concordkv.sim.check.KeyAction;
import io.concordkv.sim.check.RecordedCall;
import java.util.ArrayList;
import java.util.List;

/// All requests of clients with their answers, ordered by one logical clock.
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

  List<RecordedCall> calls() {
    return calls;
  }

  int unknown() {
    return unknown;
  }
}
