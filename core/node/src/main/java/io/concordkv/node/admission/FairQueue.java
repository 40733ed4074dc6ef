package io.concordkv.node.admission;

import java.util.Comparator;
import java.util.Iterator;
import java.util.TreeSet;

/// Start-time fair queuing (SFQ): the backlogged flow with the lowest start tag is served next, and
/// its tag then grows by the cost of the call. The virtual time is the highest tag served so far.
/// The service of two backlogged flows thus differs by at most one call of each, plus the credit.
///
/// With *idle credit*, a flow that was idle starts one call's cost before the virtual time. So a
/// flow below its fair share does not wait for a round of all others.
final class FairQueue<T> implements Iterable<FairQueue.Flow<T>> {
  /// A source of calls. Its owner keeps the calls themselves.
  static final class Flow<T> {
    final T owner;

    /// The virtual time at which the flow is served next.
    private double tag = Double.NEGATIVE_INFINITY;

    /// Orders the flows with equal tags, first in, first out.
    private long sequence;

    /// Whether the flow was idle when it last became backlogged.
    private boolean wasIdle;

    Flow(T owner) {
      this.owner = owner;
    }
  }

  private final TreeSet<Flow<T>> backlogged =
      new TreeSet<>(
          Comparator.<Flow<T>>comparingDouble(flow -> flow.tag)
              .thenComparingLong(flow -> flow.sequence));
  private final boolean idleCredit;

  /// The start tag of the service in progress. It never decreases.
  private double virtualTime;

  /// How far an idle flow may start before the virtual time.
  private long credit;

  /// The number of additions so far, which orders equal tags.
  private long sequence;

  FairQueue(boolean idleCredit) {
    this.idleCredit = idleCredit;
  }

  /// Adds a flow that is not backlogged.
  void add(Flow<T> flow) {
    flow.wasIdle = isIdle(flow);
    flow.tag = Math.max(flow.tag, virtualTime - credit);
    flow.sequence = ++sequence;
    backlogged.add(flow);
  }

  void remove(Flow<T> flow) {
    backlogged.remove(flow);
  }

  /// Charges `flow` for a call that starts.
  void charge(Flow<T> flow, long cost) {
    boolean queued = backlogged.remove(flow);
    if (flow.tag >= virtualTime || backlogged.isEmpty()) {
      virtualTime = Math.max(virtualTime, flow.tag);
      credit = idleCredit ? cost : 0;
    } else if (flow.wasIdle) {
      // Otherwise a steady supply of new flows would stop the time, and starve the old ones.
      virtualTime += (double) cost / (backlogged.size() + 1);
    }
    flow.tag = Math.max(flow.tag, virtualTime - credit) + cost;
    if (queued) {
      add(flow);
    }
  }

  /// Whether `flow` can spend `cost` before it has used up its idle credit.
  boolean hasCredit(Flow<T> flow, long cost) {
    return flow.tag + cost <= virtualTime;
  }

  /// Whether a new flow would get the same tag, so that `flow` may be forgotten.
  boolean isIdle(Flow<T> flow) {
    return flow.tag <= virtualTime - credit;
  }

  /// The number of backlogged flows.
  int size() {
    return backlogged.size();
  }

  T first() {
    return backlogged.getFirst().owner;
  }

  /// The backlogged flows in the order of service.
  @Override
  public Iterator<Flow<T>> iterator() {
    return backlogged.iterator();
  }
}
