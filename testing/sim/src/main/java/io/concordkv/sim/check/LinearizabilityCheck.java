package io.concordkv.sim.check;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;

/// Decides whether a history is linearizable (Herlihy and Wing, TOPLAS 1990).
///
/// A history of many keys is linearizable exactly if the history of each key is. So each key is
/// searched separately (P-compositionality: Horn and Kroening, FORTE 2015).
public final class LinearizabilityCheck {
  /// Limit of search steps for one key. It suffices for thousands of calls with dozens of clients.
  /// A harder history stays undecided.
  private static final long DEFAULT_STEPS = 5_000_000;

  private LinearizabilityCheck() {}

  public static HistoryVerdict check(List<RecordedCall> history) {
    return check(history, DEFAULT_STEPS);
  }

  /// Checks each key with at most `maxSteps` search steps. A violation of one key takes precedence
  /// over an undecided key.
  public static HistoryVerdict check(List<RecordedCall> history, long maxSteps) {
    var byKey = new TreeMap<String, List<RecordedCall>>();
    for (var call : history) {
      byKey.computeIfAbsent(call.key(), _ -> new ArrayList<>()).add(call);
    }
    HistoryVerdict verdict = new HistoryVerdict.Linearizable();
    for (var calls : byKey.values()) {
      var ofKey = checkKey(calls, maxSteps);
      if (ofKey instanceof HistoryVerdict.Violation) {
        return ofKey;
      }
      if (ofKey instanceof HistoryVerdict.Undecided) {
        verdict = ofKey;
      }
    }
    return verdict;
  }

  private static HistoryVerdict checkKey(List<RecordedCall> calls, long maxSteps) {
    var key = calls.getFirst().key();
    return switch (search(calls, maxSteps)) {
      case FOUND -> new HistoryVerdict.Linearizable();
      case GAVE_UP -> new HistoryVerdict.Undecided(key, maxSteps);
      case NONE -> new HistoryVerdict.Violation(key, firstInexplicable(calls, maxSteps));
    };
  }

  private static OrderSearch.End search(List<RecordedCall> calls, long maxSteps) {
    var relevance = new ObservedValues(calls);
    return new OrderSearch(relevance.filter(calls), relevance, maxSteps).run();
  }

  /// The calls up to the first response without an explanation.
  ///
  /// Calls without a response by that time count as unknown. So the check of each prefix uses only
  /// the information of that moment. Every prefix of an explicable prefix is explicable too, hence
  /// the bisection.
  private static List<RecordedCall> firstInexplicable(List<RecordedCall> calls, long maxSteps) {
    var returns =
        calls.stream()
            .filter(call -> !call.unknown())
            .sorted(Comparator.comparingLong(RecordedCall::returned))
            .toList();
    int explained = 0;
    int inexplicable = returns.size();
    while (inexplicable - explained > 1) {
      int middle = (explained + inexplicable) >>> 1;
      var end = search(until(calls, returns.get(middle - 1).returned()), maxSteps);
      if (end == OrderSearch.End.NONE) {
        inexplicable = middle;
      } else {
        explained = middle;
      }
    }
    var last = returns.get(inexplicable - 1);
    var known = until(calls, last.returned());
    var shown = new ArrayList<>(new ObservedValues(known).filter(known));
    shown.remove(last);
    shown.add(last);
    return shown;
  }

  private static List<RecordedCall> until(List<RecordedCall> calls, long time) {
    var cut = new ArrayList<RecordedCall>();
    for (var call : calls) {
      if (call.returned() <= time) {
        cut.add(call);
      } else if (call.invoked() <= time) {
        cut.add(
            new RecordedCall(
                call.client(),
                call.key(),
                call.action(),
                new CallOutcome.Unknown(),
                call.invoked(),
                RecordedCall.NEVER));
      }
    }
    return cut;
  }
}
