package io.concordkv.node.transaction;

/// The number of commits that a node executes at a time while others wait.
///
/// If the processor or the disk is the bottleneck, more commits at a time only take longer, and
/// priorities do not count among them. If the network is slow, they are necessary for a high rate.
/// So the limit changes by a quarter every now and then, and the rate of commits decides about the
/// next step: a limit that the rate follows grows, and any other one shrinks.
final class ConcurrencyLimit {
  static final int MOST = 128;

  /// Commits share disk syncs, so an overloaded node needs more than one for each processor.
  static final int FEWEST = 16;

  /// The limit at the start of the node.
  static final int FIRST = 32;

  /// A step must last long enough to measure the rate.
  private static final long STEP_NANOS = 200_000_000;

  private static final int STEP_COMMITS = 200;

  /// The part of a change that the rate must follow.
  private static final double RESPONSE = 0.5;

  /// The limit.
  private int current = FIRST;

  /// The limit during the previous measurement.
  private int previous = FIRST;

  /// The commits per second in that measurement, or 0 if there is none.
  private double previousRate;

  /// Whether a measurement is running, which needs waiting commits.
  private boolean measuring;

  /// The start of that measurement.
  private long sinceNanos;

  /// The commits that have ended since then.
  private int commits;

  int current() {
    return current;
  }

  /// A commit has ended.
  ///
  /// @param waiting whether others wait for its place. Otherwise the limit has no effect on the
  ///   rate
  void ended(boolean waiting, long nowNanos) {
    if (!waiting) {
      measuring = false;
      return;
    }
    if (!measuring) {
      measuring = true;
      sinceNanos = nowNanos;
      commits = 0;
      previousRate = 0;
      return;
    }
    commits++;
    long nanos = nowNanos - sinceNanos;
    if (commits >= STEP_COMMITS && nanos >= STEP_NANOS) {
      step(commits * 1e9 / nanos);
      sinceNanos = nowNanos;
      commits = 0;
    }
  }

  private void step(double rate) {
    boolean grow;
    if (previousRate == 0 || current == previous) {
      // Nothing to compare: begin with less. At the lower bound, the only way leads up.
      grow = current == FEWEST;
    } else {
      double change = (double) (current - previous) / previous;
      grow = (rate - previousRate) / previousRate / change > RESPONSE;
    }
    previous = current;
    previousRate = rate;
    current = Math.clamp(grow ? current * 4L / 3 : current * 3L / 4, FEWEST, MOST);
  }
}
