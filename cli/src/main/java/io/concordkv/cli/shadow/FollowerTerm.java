package io.concordkv.cli.shadow;

import com.google.protobuf.ByteString;
import io.concordkv.cli.print.ShownText;
import io.concordkv.cli.source.MigrationLog;
import io.concordkv.proto.v1.ShadowNote;
import io.concordkv.proto.v1.ShadowReport;
import io.concordkv.proto.v1.ShadowReport.Phase;
import io.concordkv.proto.v1.ShadowStatus;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// The time in which one follower owns a shadow: its id, and its report. Any thread may call it.
///
/// The follower keeps its figures here, and each update stores them. The phase and the fields of a
/// switch always come from the stored report, since operators change them, too.
final class FollowerTerm {
  /// Another follower takes the shadow after this time without an update.
  static final Duration TAKEOVER = Duration.ofSeconds(5);

  /// The bits of an owner that count the bases of one term.
  private static final int BASE_BITS = 16;

  private static final int MAX_NOTE_LENGTH = 400;
  private static final int MAX_EVENTS = 20;
  private static final int MAX_DIFFERENCES = 50;
  private static final int KEPT_OLD_DIFFERENCES = 10;

  private final ShadowKeyspace keyspace;
  private final MigrationLog log;
  private final ShadowReport.Builder own;
  private final Map<String, String> problems = new ConcurrentSkipListMap<>();
  private final ReentrantLock updating = new ReentrantLock();
  private volatile ShadowStatus known;
  private volatile long confirmedNanos;

  /// The shadow has ended, or belongs to another follower.
  static final class Ended extends RuntimeException {
    Ended() {
      super(null, null, false, false);
    }
  }

  /// @param taken the state after the update that has made this follower the owner
  /// @param sentNanos a time before that update
  FollowerTerm(ShadowKeyspace keyspace, ShadowStatus taken, long sentNanos, MigrationLog log) {
    this.keyspace = keyspace;
    this.log = log;
    known = taken;
    own = taken.getReport().toBuilder();
    confirmedNanos = sentNanos;
  }

  static long newOwner() {
    return new SecureRandom().nextLong(1, 1L << (Long.SIZE - 1 - BASE_BITS)) << BASE_BITS;
  }

  /// The owner for a new base. It excludes the commands that this term has sent before.
  static long nextOwner(long owner) {
    long bases = (1L << BASE_BITS) - 1;
    return (owner & ~bases) | ((owner + 1) & bases);
  }

  /// The state after the last update.
  ShadowStatus known() {
    return known;
  }

  Phase phase() {
    return known.getReport().getPhase();
  }

  long owner() {
    return known.getOwner();
  }

  /// Fails unless no other follower can have taken over yet. For writes to etcd, which knows no
  /// owner.
  void requireCurrent() {
    if (System.nanoTime() - confirmedNanos > TAKEOVER.minusSeconds(1).toNanos()) {
      throw new ShadowObstacle("the keyspace has not confirmed this follower for some seconds");
    }
  }

  /// As [ShadowKeyspace#update], with the present figures.
  ///
  /// @throws Ended if this term is over
  ShadowStatus update(Predicate<ShadowKeyspace.Edit> change) throws InterruptedException {
    updating.lockInterruptibly();
    try {
      long startNanos = System.nanoTime();
      var stored = new AtomicBoolean();
      known =
          keyspace.update(edit -> {
            if (edit.owner >>> BASE_BITS != known.getOwner() >>> BASE_BITS) {
              throw new Ended();
            }
            overlay(edit.report);
            stored.set(change.test(edit));
            return stored.get();
          });
      confirmedNanos = stored.get() ? startNanos : confirmedNanos;
      return known;
    } finally {
      updating.unlock();
    }
  }

  /// Stores the present figures.
  ShadowStatus report() throws InterruptedException {
    return update(_ -> true);
  }

  private void overlay(ShadowReport.Builder stored) {
    var decided = stored.build();
    stored
        .clear()
        .mergeFrom(figures())
        .setProblem(shorten(problems.values().stream().findFirst().orElse("")))
        .setPhase(decided.getPhase())
        .setAttempt(decided.getAttempt())
        .setMaxPauseMillis(decided.getMaxPauseMillis())
        .setPasswordsAreSet(decided.getPasswordsAreSet())
        .setAbortReason(decided.getAbortReason())
        .setSwitchedMillis(decided.getSwitchedMillis())
        .setSwitchedRevision(decided.getSwitchedRevision())
        .setPauseMillis(decided.getPauseMillis())
        .clearRunningMembers()
        .addAllRunningMembers(decided.getRunningMembersList());
  }

  ShadowReport figures() {
    synchronized (own) {
      return own.build();
    }
  }

  void edit(Consumer<ShadowReport.Builder> change) {
    synchronized (own) {
      change.accept(own);
    }
  }

  /// Sets the obstacle of one job; empty: it works again.
  void problem(String job, String text) {
    var before = text.isEmpty() ? problems.remove(job) : problems.put(job, job + ": " + text);
    if (text.isEmpty() && before != null) {
      log.line(job + " works again");
    } else if (!text.isEmpty() && !(job + ": " + text).equals(before)) {
      log.line(ShownText.of(job + " fails, and will be retried: " + text));
    }
  }

  void forgetProblems() {
    problems.clear();
  }

  void event(String text) {
    log.line(ShownText.of(text));
    edit(report -> {
      if (report.getEventsCount() == MAX_EVENTS) {
        report.removeEvents(0);
      }
      report.addEvents(note(text));
    });
  }

  void difference(String text) {
    log.line(ShownText.of("difference: " + text));
    edit(report -> {
      if (report.getOpenDifferences() < MAX_DIFFERENCES) {
        report.addDifferenceNotes(note(text));
      }
      report.setDifferences(report.getDifferences() + 1);
      report.setOpenDifferences(report.getOpenDifferences() + 1);
    });
  }

  /// A new base has ended the differences. The newest ones stay in the report.
  static void closeDifferences(ShadowReport.Builder report) {
    report.setOpenDifferences(0);
    while (report.getDifferenceNotesCount() > KEPT_OLD_DIFFERENCES) {
      report.removeDifferenceNotes(0);
    }
  }

  private static ShadowNote note(String text) {
    return ShadowNote.newBuilder()
        .setTimeMillis(System.currentTimeMillis())
        .setText(shorten(text))
        .build();
  }

  /// At most [#MAX_NOTE_LENGTH] bytes, so that a full report stays below its limit.
  static String shorten(String text) {
    var bytes = ByteString.copyFromUtf8(text);
    return bytes.size() <= MAX_NOTE_LENGTH
        ? text
        : bytes.substring(0, MAX_NOTE_LENGTH).toStringUtf8() + "...";
  }
}
