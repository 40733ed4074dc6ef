package io.concordkv.sim.oracle;

import io.concordkv.node.HostedShard;
import io.concordkv.raft.Entry;
import io.concordkv.raft.LogPosition;
import io.concordkv.raft.RaftStatus;
import io.concordkv.raft.Role;
import io.concordkv.sim.violation.Violation;
import java.util.Arrays;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// The observed log and promises of one member, across all its restarts.
final class ObservedMember {
  /// Progress state of a follower that may have lost entries.
  private static final String LOST = "LOST";

  private final String name;
  private final LogFacts facts;
  private final DurableLog medium;
  private final BooleanSupplier damaged;
  private final BooleanSupplier bare;
  private long[] terms = new long[256];
  private long lastIndex;

  /// The last index that the member reported, or treated, as durable.
  private long promisedIndex;

  /// The newest term in which the member sent a message that it must not forget.
  private long promisedTerm;

  /// The indexes of the configurations in its log.
  private final TreeSet<Long> changes = new TreeSet<>();

  private @Nullable HostedShard life;
  private @Nullable RaftStatus before;

  /// @param damaged whether the disk ever returned wrong data; the medium then proves nothing
  /// @param bare whether the member has empty entries in place of commands
  ObservedMember(
      String name,
      LogFacts facts,
      DurableLog medium,
      BooleanSupplier damaged,
      BooleanSupplier bare) {
    this.bare = bare;
    this.name = name;
    this.facts = facts;
    this.medium = medium;
    this.damaged = damaged;
  }

  /// Whether the member has the entry on media that survive a power cut. With a damaged disk, the
  /// member's own report counts.
  boolean holds(LogPosition position) {
    return damaged.getAsBoolean()
        ? before == null || before.last().index() >= position.index()
        : medium.holds(position);
  }

  /// Whether the medium has `index` as of `term`, or has a later term.
  boolean holdsOrLater(long index, long term) {
    return damaged.getAsBoolean() || medium.holdsOrLater(index, term);
  }

  /// Whether the member can neither forget its vote for `candidate` in `term` nor vote again in it.
  boolean holdsVote(long term, long candidate) {
    return damaged.getAsBoolean() || medium.holdsVote(term, candidate);
  }

  /// The last position of its log on the medium.
  LogPosition durable() {
    return medium.last();
  }

  long term(long index) {
    return index < terms.length ? terms[(int) index] : 0;
  }

  /// Requires the member to keep its log up to `index`, because its medium has it. The report of a
  /// member with a damaged disk is no promise.
  void holdTo(long index) {
    if (!damaged.getAsBoolean()) {
      promiseIndex(index);
    }
  }

  void promiseIndex(long index) {
    promisedIndex = Math.max(promisedIndex, Math.min(index, lastIndex));
  }

  void promiseTerm(long term) {
    promisedTerm = Math.max(promisedTerm, term);
  }

  /// The member's status at the last look in this life; null at the first look.
  @Nullable RaftStatus before(HostedShard node) {
    return node == life ? before : null;
  }

  /// The member's status at the last look; null before the first look.
  @Nullable RaftStatus last() {
    return before;
  }

  void look(HostedShard node, RaftStatus now) {
    var then = before(node);
    if (then == null) {
      reborn(node, now);
    } else {
      steps(then, now);
      RoleCheck.step(name, then, now);
    }
    if (then == null || !then.last().equals(now.last())) {
      readLog(node, now, then);
    }
    if (then != null) {
      ownTerm(then, now);
    }
    readCommits(now, then);
    if (now.role() == Role.LEADER) {
      var after = changes.tailSet(now.hardState().committed(), false);
      ConfigurationCheck.uncommitted(name, after.size());
    }
    life = node;
    before = now;
  }

  /// Checks I2 and I6 after a restart: the member still has all promised terms and entries.
  /// Otherwise it must know that its log may be incomplete.
  private void reborn(HostedShard node, RaftStatus now) {
    Violation.unless(
        now.suspect() || now.hardState().term() >= promisedTerm,
        "I2 durable-term",
        () ->
            name
                + " came back in term "
                + now.hardState().term()
                + " after speaking in "
                + promisedTerm);
    Violation.unless(
        now.suspect() || now.last().index() >= promisedIndex,
        "I6 durable-log",
        () -> name + " came back with " + now.last() + " after acknowledging " + promisedIndex);
    for (long index = Math.max(1, now.first()); index <= promisedIndex; index++) {
      var entry = now.suspect() ? null : node.replica().entry(index);
      long at = index;
      Violation.unless(
          entry == null || entry.term() == term(index),
          "I6 durable-log",
          () -> name + " came back with another entry at " + at);
    }
    endsAt(Math.min(lastIndex, now.last().index()));
  }

  /// Removes the entries after `last`.
  private void endsAt(long last) {
    if (last < lastIndex) {
      Arrays.fill(terms, (int) last + 1, (int) lastIndex + 1, 0);
      changes.tailSet(last, false).clear();
    }
    lastIndex = last;
  }

  /// Checks I7: within a life no position decreases. The only exception is the match index of a
  /// follower that reports lost entries.
  private void steps(RaftStatus then, RaftStatus now) {
    Violation.unless(
        now.hardState().term() >= then.hardState().term(),
        "I7 monotone-term",
        () -> name + " went back to term " + now.hardState().term());
    Violation.unless(
        now.hardState().committed() >= then.hardState().committed(),
        "I7 monotone-commit",
        () -> name + " went back to commit " + now.hardState().committed());
    Violation.unless(
        now.applied() >= then.applied(),
        "I7 monotone-apply",
        () -> name + " went back in applying");
    Violation.unless(
        now.applied() <= now.hardState().committed()
            && now.hardState().committed() <= now.last().index(),
        "I7 applied-committed-last",
        () -> name + " " + now.applied() + " " + now.hardState().committed() + " " + now.last());
    for (var follower : now.followers().entrySet()) {
      var old = then.followers().get(follower.getKey());
      Violation.unless(
          follower.getValue().next() > follower.getValue().match(),
          "I7 next-above-match",
          () -> name + " of " + follower.getKey() + ": " + follower.getValue());
      Violation.unless(
          !sameReign(then, now)
              || old == null
              || follower.getValue().match() >= old.match()
              || follower.getValue().state().equals(LOST),
          "I7 monotone-match",
          () -> name + " forgot that " + follower.getKey() + " has " + old);
    }
  }

  /// Checks I8: a leader commits by itself only an entry of its own term. That commits the older
  /// entries too.
  private void ownTerm(RaftStatus then, RaftStatus now) {
    Violation.unless(
        !sameReign(then, now)
            || now.hardState().committed() == then.hardState().committed()
            || term(now.hardState().committed()) == now.hardState().term(),
        "I8 commits-own-term",
        () -> name + " committed " + now.hardState().committed() + " of an older term by itself");
  }

  private static boolean sameReign(RaftStatus then, RaftStatus now) {
    return then.role() == Role.LEADER
        && now.role() == Role.LEADER
        && now.hardState().term() == then.hardState().term();
  }

  private void readLog(HostedShard node, RaftStatus now, @Nullable RaftStatus then) {
    long last = now.last().index();
    ensure(last);
    long kept = then == null ? 0 : then.hardState().committed();
    Violation.unless(
        last >= kept, "I9 truncated-commit", () -> name + " cut its log to " + now.last());
    for (long index = last; index >= now.first(); index--) {
      var entry = node.replica().entry(index);
      if (entry == null) {
        break;
      }
      boolean known = index <= lastIndex && term(index) != 0;
      if (known && term(index) == entry.term() && then != null) {
        break;
      }
      long at = index;
      Violation.unless(
          !known || index > kept || term(index) == entry.term(),
          "I9 truncated-commit",
          () -> name + " replaced the committed entry at " + at);
      if (known && term(index) != entry.term()) {
        promisedIndex = Math.min(promisedIndex, index - 1);
      }
      terms[(int) index] = entry.term();
      if (bare.getAsBoolean()) {
        facts.wroteBare(entry);
      } else {
        facts.wrote(entry);
      }
      if (entry.kind() == Entry.Kind.CONFIGURATION) {
        changes.add(index);
      } else {
        changes.remove(index);
      }
      var previous = index > now.first() ? node.replica().entry(index - 1) : null;
      if (previous != null) {
        facts.follows(entry.position(), previous.term());
      }
    }
    // The entries in a snapshot are committed, even if they differ from the member's former
    // entries.
    for (long index = now.first() - 1; index > kept; index--) {
      long term = facts.committedTerm(index);
      if (term(index) != 0 && term(index) != term) {
        promisedIndex = Math.min(promisedIndex, index - 1);
      }
      terms[(int) index] = term;
    }
    endsAt(last);
    promisedIndex = Math.min(promisedIndex, last);
  }

  private void readCommits(RaftStatus now, @Nullable RaftStatus then) {
    long from = then == null ? now.first() - 1 : then.hardState().committed();
    for (long index = from + 1; index <= now.hardState().committed(); index++) {
      facts.committed(name, new LogPosition(index, term(index)), now.hardState().term());
    }
  }

  private void ensure(long index) {
    if (index >= terms.length) {
      terms = Arrays.copyOf(terms, (int) Math.max(index + 1, terms.length * 2L));
    }
  }
}
