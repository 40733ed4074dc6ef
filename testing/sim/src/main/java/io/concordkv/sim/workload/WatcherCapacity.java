package io.concordkv.sim.workload;

import io.concordkv.mvcc.watch.WatchAnswer;
import io.concordkv.sim.violation.Violation;

/// Number of further responses that a watcher accepts before it pauses. Invariant I18: events wait
/// in the history and nowhere else. So a watcher without room receives no events, except the rest
/// of a fragmented response.
final class WatcherCapacity {
  private final String name;
  private long left;

  /// Id of the watch with an incomplete fragmented response; 0 for none.
  private long unfinished;

  WatcherCapacity(String name, long left) {
    this.name = name;
    this.left = left;
  }

  boolean any() {
    return left > 0;
  }

  void set(long answers) {
    left = answers;
  }

  void take(WatchAnswer answer) {
    Violation.unless(
        any() || answer.events().isEmpty() || answer.watchId() == unfinished,
        "I18 bounded",
        () -> name + " has no room and is sent " + answer);
    unfinished = answer.fragment() ? answer.watchId() : 0;
    left--;
  }
}
