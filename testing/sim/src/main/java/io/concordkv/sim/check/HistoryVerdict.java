package io.concordkv.sim.check;

import java.util.List;

/// The result of a linearizability check.
public sealed interface HistoryVerdict {
  record Linearizable() implements HistoryVerdict {}

  /// No order of `calls`, all to one key, explains their outcomes. The last call is the one without
  /// an explanation. Without it and all later responses, a valid order exists.
  record Violation(String key, List<RecordedCall> calls) implements HistoryVerdict {
    public Violation {
      calls = List.copyOf(calls);
    }

    @Override
    public String toString() {
      var lines = new StringBuilder("no order explains the calls to ").append(key);
      calls.forEach(call -> lines.append("\n  ").append(call));
      return lines.toString();
    }
  }

  /// The search stopped after the permitted number of steps.
  record Undecided(String key, long steps) implements HistoryVerdict {}
}
