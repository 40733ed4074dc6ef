package io.concordkv.cli.migrate;

import com.google.protobuf.ByteString;
import io.concordkv.cli.migrate.MigrationState.Phase;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.source.KeySpan;
import io.concordkv.cli.source.MigrationLog;
import io.concordkv.cli.source.RevisionReads;
import io.concordkv.client.ClientException;
import io.concordkv.member.print.GoText;
import io.concordkv.member.text.ByteText;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.mvccpb.KeyValue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Copies a running etcd cluster into another cluster, and follows its changes.
///
/// 1. A watch starts at the next revision of the source. Pages of keys are then copied, each at the
///    latest revision, so the copy needs no old revision that the source may compact.
/// 2. Between two pages, all changes of the watch are applied. A change that a page already
///    contains is applied again. This is harmless: later changes of the same key follow. So the
///    target equals the source once the watch has passed the revision of the last page.
/// 3. If the source compacts changes before they are read, step 1 starts again. It writes only the
///    differences.
/// 4. [#finish] compares all keys at one revision, and attaches the leases. It returns when no
///    client has written for a [QuietPeriod].
final class EtcdMigration implements AutoCloseable {
  private static final Duration TICK = Duration.ofSeconds(1);
  private static final Duration LAST_CHECK = Duration.ofMinutes(2);
  private static final Duration QUICK = Duration.ofMillis(100);

  /// Interval of writes that only store the position.
  private static final long STORE_NANOS = TimeUnit.SECONDS.toNanos(10);

  /// Time after the comparison in which the source may change. Leases of stopped clients expire.
  private static final Duration QUIET_LIMIT = Duration.ofMinutes(2);

  /// Limit of complete comparisons in [#finish].
  private static final int MAX_COMPARISONS = 5;

  /// Number of keys above which all keys are compared again.
  private static final int MAX_CHANGED = 10_000;

  private final PatientClient source;
  private final KeySpan span;
  private final MigrationLog log;
  private final MigrationTarget target;
  private final KeyComparison comparison;
  private final MigrationStatusLines progress;
  private final LeaseTransfer leases;
  private MigrationState state;
  private ChangeStream changes;
  private long storedNanos = System.nanoTime();

  /// Latest known revision of the source.
  private long sourceRevision;

  private long checkedNanos = System.nanoTime();

  /// Keys that changed since the last comparison of [#finish].
  private Set<ByteString> changed = new LinkedHashSet<>();

  /// Whether [#finish] has compared all keys since the last restart.
  private boolean compared;

  /// Null before [#finish].
  private @Nullable QuietPeriod quiet;

  EtcdMigration(
      PatientClient source,
      MigrationTarget target,
      KeySpan span,
      MigrationState state,
      KeyComparison comparison,
      LeaseTransfer leases,
      MigrationLog log)
      throws InterruptedException {
    this.source = source;
    this.target = target;
    this.span = span;
    this.comparison = comparison;
    this.leases = leases;
    this.log = log;
    this.progress = new MigrationStatusLines(log, count());
    if (state.phase() == Phase.COPYING && state.next().equals(span.start())) {
      // Nothing is copied yet. A watch from now on cannot lose changes to a compaction.
      this.changes = new ChangeStream(source, span, 0);
      this.state = state.restarted(span.start(), changes.next());
    } else {
      this.changes = new ChangeStream(source, span, state.revision());
      this.state = state;
    }
    this.sourceRevision = header().getRevision();
  }

  private long count() throws InterruptedException {
    var request =
        RangeRequest.newBuilder()
            .setKey(span.start())
            .setRangeEnd(span.end())
            .setCountOnly(true)
            .build();
    return source.call(client -> client.kv().range(request)).getCount();
  }

  private ResponseHeader header() throws InterruptedException {
    return source.header(span.start());
  }

  /// Makes the stored state usable for this run. Keys that an interrupted [#finish] attached to
  /// leases may have expired, and the source may have been restored from a backup.
  void resume() throws InterruptedException {
    if (state.phase() == Phase.FINISHING) {
      restart("the last run stopped while it attached the leases");
    } else {
      restartIfRestored();
    }
  }

  private void restartIfRestored() throws InterruptedException {
    var history = source.guard().history();
    if (source.guard().changed()
        || !(state.history().isEmpty() || state.history().equals(history))) {
      restart("the source has another history, as after a restored backup");
    } else if (state.revision() > sourceRevision + 1) {
      restart("etcd is at an older revision than before, as after a restored backup");
    } else {
      state = state.inHistory(history);
    }
  }

  /// Copies and follows until the target has all changes. Returns at the first moment at which it
  /// equals the source.
  void catchUp() throws InterruptedException {
    while (!caughtUp()) {
      step();
    }
  }

  /// Follows the source until the thread is interrupted.
  void follow() throws InterruptedException {
    while (true) {
      step();
      if (caughtUp()) {
        progress.caughtUp(sourceRevision);
      }
    }
  }

  private boolean caughtUp() {
    return state.phase() != Phase.COPYING
        && state.revision() > sourceRevision
        && state.revision() > state.settled();
  }

  private void step() throws InterruptedException {
    try {
      boolean copying = state.phase() == Phase.COPYING;
      if (copying) {
        copyPage();
      }
      var batches = changes.poll(copying ? Duration.ZERO : QUICK);
      for (int i = 0; !batches.isEmpty(); i++) {
        for (var batch : batches) {
          apply(batch);
        }
        batches = i < 100 ? changes.poll(Duration.ZERO) : List.of();
      }
      if (System.nanoTime() - checkedNanos
          > (state.phase() == Phase.FINISHING ? QUICK : TICK).toNanos()) {
        check();
      }
    } catch (ClientException.Compacted e) {
      restart("etcd has compacted changes that were not copied yet");
    }
  }

  /// Reads the revision of the source, and asks the watch to confirm it.
  private void check() throws InterruptedException {
    sourceRevision = header().getRevision();
    checkedNanos = System.nanoTime();
    restartIfRestored();
    if (!caughtUp()) {
      changes.requestProgress();
    }
    if (state.phase() != Phase.COPYING) {
      progress.following(Math.max(0, sourceRevision + 1 - state.revision()));
    }
    if (System.nanoTime() - storedNanos > STORE_NANOS) {
      store(List.of(), state);
    }
  }

  private void copyPage() throws InterruptedException {
    var page = comparison.compare(state.next(), span.end(), 0, _ -> 0);
    var next = page.next();
    var after = state.copiedTo(next == null ? ByteString.EMPTY : next, page.revision());
    if (next == null) {
      after = after.in(Phase.FOLLOWING);
    }
    if (next == null || !page.changes().isEmpty()) {
      store(page.changes(), after);
    }
    state = after;
    progress.copied(page.keys(), page.changes().size());
    if (next == null) {
      progress.copyComplete();
    }
  }

  private void apply(ChangeStream.Batch batch) throws InterruptedException {
    if (quiet != null && quiet.observe(batch.changes()) && quiet.isReminderDue()) {
      var key = GoText.quoted(quiet.lastKey());
      log.line(
          "etcd still receives writes, most recently to the key " + key + ". Stop its clients");
    }
    var writes = new ArrayList<KeyChange>(batch.changes().size());
    for (var pair : batch.changes()) {
      if (!pair.getKey().equals(MigrationTarget.RECORD)) {
        writes.add(change(pair));
      }
      if (state.phase() == Phase.FINISHING) {
        changed.add(pair.getKey());
      }
    }
    var after = state.at(batch.next());
    if (!writes.isEmpty()) {
      store(writes, after);
      progress.applied(writes.size());
    }
    state = after;
  }

  private KeyChange change(KeyValue pair) throws InterruptedException {
    if (pair.getVersion() == 0) {
      return new KeyChange(pair.getKey(), null, 0);
    }
    return new KeyChange(pair.getKey(), pair.getValue(), leaseInTarget(pair.getLease()));
  }

  private long leaseInTarget(long lease) throws InterruptedException {
    return state.phase() == Phase.FINISHING ? leases.inTarget(lease) : 0;
  }

  private void store(List<KeyChange> writes, MigrationState after) throws InterruptedException {
    target.write(writes, after);
    storedNanos = System.nanoTime();
  }

  /// Compares all keys again, from the present revision on.
  private void restart(String why) throws InterruptedException {
    log.line(why + ": all keys are compared again");
    compared = false;
    if (quiet != null) {
      quiet.restart();
    }
    changes.close();
    source.guard().reset();
    changes = new ChangeStream(source, span, 0);
    sourceRevision = header().getRevision();
    var again = state.restarted(span.start(), changes.next()).inHistory(source.guard().history());
    store(List.of(), again);
    state = again;
    progress.restart(count());
  }

  /// Attaches the leases, and compares all keys at one revision of the source. Changes that arrive
  /// in the meantime are applied and compared, too.
  ///
  /// It can be repeated with the same `period`, and then compares only later changes.
  ///
  /// @return the revision at which both clusters are equal
  /// @throws CommandFailure if the source still changes after [#QUIET_LIMIT]
  long finish(QuietPeriod period) throws InterruptedException {
    if (quiet == null) {
      quiet = period;
      log.line(
          "waiting until etcd has had no write for "
              + period.required().toMillis() / 1000.0
              + " s");
      if (span.prefix().isEmpty()) {
        leases.start();
      } else {
        leases.startEmpty();
      }
      // Older writes were not observed.
      period.restart();
    }
    long comparedNanos = System.nanoTime();
    int comparisons = 0;
    while (true) {
      catchUp();
      var recent = changed;
      if (compared && recent.isEmpty()) {
        if (!period.hasPassed()) {
          step();
          continue;
        }
        leases.renewAll();
        check();
        if (caughtUp()) {
          return state.revision() - 1;
        }
        continue;
      }
      if (compared
          && !period.hasPassed()
          && System.nanoTime() - comparedNanos > QUIET_LIMIT.toNanos()) {
        throw new CommandFailure(
            ExitCode.ERROR,
            "etcd still receives writes, for example to the key %s. Stop all its clients, and repeat this command"
                .formatted(ByteText.decode(period.lastKey().toByteArray())));
      }
      state = state.in(Phase.FINISHING);
      store(List.of(), state);
      changed = new LinkedHashSet<>();
      if (compared && recent.size() <= MAX_CHANGED) {
        compareKeys(recent);
      } else {
        comparisons++;
        if (comparisons > MAX_COMPARISONS) {
          throw new CommandFailure(
              ExitCode.ERROR,
              "the clusters were different in "
                  + MAX_COMPARISONS
                  + " comparisons. Stop all clients that write to the target, and repeat this"
                  + " command");
        }
        compared = compareAll();
        comparedNanos = System.nanoTime();
      }
    }
  }

  /// Whether a client has written to the source since [#finish]. It copies nothing.
  boolean hasLateWrite(QuietPeriod period) throws InterruptedException {
    long revision = header().getRevision();
    long startNanos = System.nanoTime();
    try {
      while (changes.next() <= revision) {
        if (System.nanoTime() - startNanos > LAST_CHECK.toNanos()) {
          throw new CommandFailure(
              ExitCode.BAD_CONNECTION,
              "do not switch: it is unknown whether etcd received a write after the last copy. Migrate into an empty target");
        }
        changes.requestProgress();
        for (var batch : changes.poll(QUICK)) {
          if (period.observe(batch.changes())) {
            return true;
          }
        }
      }
      return false;
    } catch (ClientException.Compacted unknown) {
      return true;
    }
  }

  /// Returns false if keys were different, or if the source has compacted the revision.
  private boolean compareAll() throws InterruptedException {
    long revision = state.revision() - 1;
    log.line("comparing all keys at revision " + revision + " of etcd");
    progress.compare(count());
    long different = 0;
    try {
      for (@Nullable ByteString from = span.start(); from != null; ) {
        var page = comparison.compare(from, span.end(), revision, leases::inTarget);
        different += correct(page);
        progress.compared(page.keys());
        from = page.next();
      }
    } catch (ClientException.Rejected e) {
      if (!RevisionReads.isCompacted(e)) {
        throw e;
      }
      log.line("etcd has compacted revision " + revision + " during the comparison");
      return false;
    }
    if (different > 0) {
      log.line(
          different
              + " keys were different and are corrected. Does another client write to the target?");
    }
    progress.compareComplete();
    return different == 0;
  }

  private void compareKeys(Set<ByteString> keys) throws InterruptedException {
    for (var key : keys) {
      // Reading the latest revision is sufficient: a later change is in the next round.
      var _ = correct(comparison.compare(key, KeySpan.after(key), 0, leases::inTarget));
    }
  }

  private long correct(KeyComparison.Page page) throws InterruptedException {
    if (!page.changes().isEmpty()) {
      store(page.changes(), state);
    }
    return page.values();
  }

  @Override
  public void close() {
    changes.close();
  }
}
