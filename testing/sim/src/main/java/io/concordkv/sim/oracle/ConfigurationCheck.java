package io.concordkv.sim.oracle;

import io.concordkv.raft.Configuration;
import io.concordkv.sim.model.ModelReplay;
import io.concordkv.sim.model.ReplayStep;
import io.concordkv.sim.violation.Violation;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/// Checks I11, the rules for quorums and configurations. A quorum is a majority of each half of a
/// configuration. Every quorum of a configuration intersects every quorum of the next one. Learners
/// never count.
public final class ConfigurationCheck {
  private final ModelReplay replay;
  private @Nullable Configuration founders;
  private @Nullable Configuration newest;

  ConfigurationCheck(ModelReplay replay) {
    this.replay = replay;
    replay.observe(this::committed);
  }

  /// Sets the configuration that all members use until the log contains one.
  void founded(Configuration configuration) {
    if (founders == null && !configuration.members().isEmpty()) {
      founders = configuration;
      newest = newest == null ? configuration : newest;
    }
  }

  private void committed(ReplayStep step) {
    var next = step.configuration();
    var last = newest;
    if (next == null || next.equals(last)) {
      return;
    }
    Violation.unless(
        last == null || meet(last, next),
        "I11 quorums-intersect",
        () ->
            "a quorum of "
                + last
                + " and one of "
                + next
                + " at "
                + step.index()
                + " may be strangers");
    newest = next;
  }

  /// Checks that a member uses the configuration that it has applied, and no other.
  void inForce(String name, long applied, Configuration configuration) {
    var logged = applied == 0 ? null : replay.step(applied).configuration();
    var expected = logged == null ? founders : logged;
    // A member without an applied configuration may know no members yet.
    Violation.unless(
        configuration.equals(expected) || (logged == null && configuration.members().isEmpty()),
        "I11 configuration-in-force",
        () ->
            name
                + " has applied "
                + applied
                + " and goes by "
                + configuration
                + ", not "
                + expected);
  }

  /// Checks that a leader has at most one uncommitted configuration change.
  static void uncommitted(String name, int changes) {
    Violation.unless(
        changes <= 1,
        "I11 one-change-at-a-time",
        () -> name + " leads with " + changes + " changes");
  }

  /// Whether the members that satisfy `has` are a majority of each half.
  public static boolean quorum(Configuration configuration, LongPredicate has) {
    return majority(configuration.voters(), has) && majority(configuration.outgoing(), has);
  }

  private static boolean majority(SortedSet<Long> voters, LongPredicate has) {
    long holders = voters.stream().filter(has::test).count();
    return voters.isEmpty() || holders > voters.size() / 2;
  }

  /// Whether every majority of some half of `one` intersects every majority of some half of
  /// `other`.
  static boolean meet(Configuration one, Configuration other) {
    return meet(one.voters(), other.voters())
        || meet(one.voters(), other.outgoing())
        || meet(one.outgoing(), other.voters())
        || meet(one.outgoing(), other.outgoing());
  }

  private static boolean meet(SortedSet<Long> one, SortedSet<Long> other) {
    if (one.isEmpty() || other.isEmpty()) {
      return false;
    }
    var both = new TreeSet<>(one);
    both.addAll(other);
    return one.size() / 2 + 1 + other.size() / 2 + 1 > both.size();
  }
}
