package io.concordkv.shadow;

import com.google.protobuf.ByteString;
import io.concordkv.proto.v1.ShadowNote;
import io.concordkv.proto.v1.ShadowReport;
import io.concordkv.proto.v1.ShadowReport.Phase;
import io.concordkv.proto.v1.ShadowStatus;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// An epoch of a replicator: the time in which it owns a shadow. This class holds the owner's ID
/// and report. Any thread may call it.
///
/// The replicator keeps its figures here, and each update stores them. The phase and the fields of
/// a switch always come from the stored report, since operators change them, too.
public final class ReplicatorEpoch {
  /// Another replicator takes the shadow after this time without an update.
  static final Duration TAKEOVER = Duration.ofSeconds(5);

  /// The bits of an owner that count the bases of one epoch.
  private static final int BASE_BITS = 16;

  private static final int MAX_NOTE_LENGTH = 400;
  private static final int MAX_EVENTS = 20;
  private static final int MAX_DIFFERENCES = 50;
  private static final int KEPT_OLD_DIFFERENCES = 10;

  final ShadowHost host;
  final ShadowStore keyspace;
  private final ShadowReport.Builder own;
  private final Map<String, String> problems = Collections.synchronizedSortedMap(new TreeMap<>());
  private final Map<String, String> warnings = new TreeMap<>();
  private final ShadowHost.Mutex updating;

  /// The last state of the shadow that this replicator has read or written.
  private volatile ShadowStatus known;

  /// The start of the last update that has confirmed the ownership.
  private volatile long confirmedNanos;

  /// The last time at which etcd had no marker of a forced rollback.
  private volatile long unmarkedNanos;

  /// The shadow has ended, or belongs to another replicator.
  public static final class Ended extends RuntimeException {
    Ended() {
      super(null, null, false, false);
    }
  }

  /// @param taken the state after the update that has made this replicator the owner
  /// @param sentNanos a time before that update
  ReplicatorEpoch(ShadowHost host, ShadowStore keyspace, ShadowStatus taken, long sentNanos) {
    this.keyspace = keyspace;
    this.host = host;
    updating = host.newMutex();
    unmarkedNanos = sentNanos - TAKEOVER.toNanos();
    known = taken;
    own = taken.getReport().toBuilder();
    confirmedNanos = sentNanos;
  }

  static long newOwner(ShadowHost host) {
    return host.random().nextLong(1, 1L << (Long.SIZE - 1 - BASE_BITS)) << BASE_BITS;
  }

  /// The owner for a new base. The shard then rejects the commands that were sent earlier in this
  /// epoch.
  static long nextOwner(long owner) {
    long bases = (1L << BASE_BITS) - 1;
    return (owner & ~bases) | ((owner + 1) & bases);
  }

  /// The state after the last update.
  public ShadowStatus known() {
    return known;
  }

  public Phase phase() {
    return known.getReport().getPhase();
  }

  public long owner() {
    return known.getOwner();
  }

  /// Fails unless neither another replicator nor a forced rollback can have taken over yet. For
  /// writes to etcd, which knows no owner.
  public void requireCurrent() {
    var limit = TAKEOVER.minusSeconds(1);
    if (host.hasPassed(confirmedNanos, limit) || phase() == Phase.SWITCHED) {
      throw new ShadowObstacle(
          "this replicator has lost contact with the keyspace, so another one may have taken over");
    } else if (host.hasPassed(unmarkedNanos, limit)) {
      throw new ShadowObstacle("a rollback may have been forced, or etcd does not respond");
    }
  }

  /// @param nanos a time before etcd was seen without a [RollbackMarker]
  void foundNoMarker(long nanos) {
    unmarkedNanos = nanos;
  }

  /// Lets `change` edit the latest state, and stores the result with the current figures. It runs
  /// again after a conflict.
  ///
  /// @throws Ended if this epoch is over
  public ShadowStatus update(Predicate<ShadowEdit> change) throws InterruptedException {
    updating.lock();
    try {
      long startNanos = host.nanos();
      var stored = new AtomicBoolean();
      known =
          keyspace.update(edit -> {
            if (edit.owner == 0 || edit.owner >>> BASE_BITS != known.getOwner() >>> BASE_BITS) {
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
        .setProblem(shorten(List.copyOf(problems.values()).stream().findFirst().orElse("")))
        .setPhase(decided.getPhase())
        .setAttempt(decided.getAttempt())
        .setMaxPauseMillis(decided.getMaxPauseMillis())
        .setPasswordsAreSet(decided.getPasswordsAreSet())
        .setAbortReason(decided.getAbortReason())
        .setSwitchedMillis(decided.getSwitchedMillis())
        .setSwitchedRevision(decided.getSwitchedRevision())
        .setPauseMillis(decided.getPauseMillis())
        .setAcknowledged(decided.getAcknowledged());
    if (!decided.getReversed() && decided.getPhase() != Phase.SWITCHED) {
      stored.clearRunningMembers();
    }
  }

  public ShadowReport figures() {
    synchronized (own) {
      return own.build();
    }
  }

  public void edit(Consumer<ShadowReport.Builder> change) {
    synchronized (own) {
      change.accept(own);
    }
  }

  /// Sets the obstacle of one job. An empty text means that the job works again.
  public void problem(String job, String text) {
    var before = text.isEmpty() ? problems.remove(job) : problems.put(job, job + ": " + text);
    if (text.isEmpty() && before != null) {
      host.log(job + " works again");
    } else if (!text.isEmpty() && !(job + ": " + text).equals(before)) {
      host.log(job + " fails, and will be retried: " + text);
    }
  }

  void forgetProblems() {
    problems.clear();
    edit(ShadowReport.Builder::clearWarnings);
  }

  /// Sets the warning about `topic`, or removes it if the text is empty. The log gets only its
  /// first text.
  public void warning(String topic, String text) {
    edit(report -> {
      if (text.isEmpty()) {
        warnings.remove(topic);
      } else if (warnings.put(topic, shorten(text)) == null) {
        host.log("warning: " + text);
      }
      report.clearWarnings().addAllWarnings(warnings.values());
    });
  }

  /// Records changes of the old etcd, or extends the record that begins with `subject`.
  void loss(String subject, String extent) {
    edit(report -> {
      for (var known : report.getLossesBuilderList()) {
        if (known.getText().startsWith(subject)) {
          known.setText(subject + extent);
          report.getDifferenceNotesBuilderList().stream()
              .filter(each -> each.getText().startsWith(subject))
              .forEach(each -> each.setText(subject + extent));
          return;
        }
      }
      report.addLosses(note(host, subject + extent));
      difference(subject + extent);
      if (report.getReversed()) {
        // The target of reverse replication is still a copy of the keyspace.
        report.setOpenDifferences(report.getOpenDifferences() - 1);
      }
    });
  }

  public void event(String text) {
    host.log(text);
    edit(report -> {
      if (report.getEventsCount() == MAX_EVENTS) {
        report.removeEvents(0);
      }
      report.addEvents(note(host, text));
    });
  }

  public void difference(String text) {
    host.log("difference: " + text);
    edit(report -> {
      if (report.getOpenDifferences() < MAX_DIFFERENCES) {
        report.addDifferenceNotes(note(host, text));
      }
      report.setDifferences(report.getDifferences() + 1);
      report.setOpenDifferences(report.getOpenDifferences() + 1);
    });
  }

  /// A new base has ended the differences. The newest ones stay in the report.
  public static void closeDifferences(ShadowReport.Builder report) {
    report.setOpenDifferences(0);
    while (report.getDifferenceNotesCount() > KEPT_OLD_DIFFERENCES) {
      report.removeDifferenceNotes(0);
    }
  }

  static ShadowNote note(ShadowHost host, String text) {
    return ShadowNote.newBuilder().setTimeMillis(host.millis()).setText(shorten(text)).build();
  }

  /// At most [#MAX_NOTE_LENGTH] bytes, so that a full report stays below its limit.
  static String shorten(String text) {
    var bytes = ByteString.copyFromUtf8(text);
    return bytes.size() <= MAX_NOTE_LENGTH
        ? text
        : bytes.substring(0, MAX_NOTE_LENGTH).toStringUtf8() + "...";
  }
}
