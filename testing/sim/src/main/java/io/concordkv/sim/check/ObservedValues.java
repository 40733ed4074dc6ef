package io.concordkv.sim.check;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/// The values of a history that calls have seen. A write with an unseen value leaves the search
/// fewer choices. That keeps the search short after a long partition or with many writers.
///
/// A refused comparison may have met any value if its response does not include that value. A key
/// with such a call therefore has no unseen values.
final class ObservedValues {
  private final boolean blind;
  private final Set<Long> seen = new TreeSet<>();

  ObservedValues(List<RecordedCall> calls) {
    blind = calls.stream().anyMatch(call -> call.outcome() instanceof CallOutcome.Refused);
    for (var call : calls) {
      if (call.outcome() instanceof CallOutcome.Saw(long before)) {
        seen.add(before);
      }
      if (call.action() instanceof KeyAction.CompareAndPut(long expected, _)) {
        seen.add(expected);
      }
    }
  }

  /// Whether the search may assume that only calls with a reported value have seen that value.
  boolean exact() {
    return !blind;
  }

  /// Whether `action` is a write with an unseen value.
  boolean unseen(KeyAction action) {
    return !blind
        && switch (action) {
          case KeyAction.Get() -> false;
          case KeyAction.Put(long value) -> !seen.contains(value);
          case KeyAction.Delete() -> !seen.contains(RecordedCall.ABSENT);
          case KeyAction.CompareAndPut(_, long value) -> !seen.contains(value);
        };
  }

  /// Removes the unknown calls that cannot matter. An order with such a call stays valid without
  /// it.
  List<RecordedCall> filter(List<RecordedCall> calls) {
    return calls.stream()
        .filter(call ->
            !call.unknown() || !(call.action() instanceof KeyAction.Get || unseen(call.action())))
        .toList();
  }
}
