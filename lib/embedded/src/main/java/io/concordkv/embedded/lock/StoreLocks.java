package io.concordkv.embedded.lock;

import io.concordkv.base.Check;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.Timer;
import io.concordkv.embedded.lock.LockOwner.Abort;
import io.concordkv.embedded.lock.PendingCommit.Outcome;
import io.concordkv.embedded.lock.PendingCommit.ValidationSet;
import io.concordkv.storage.engine.WriteBatch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The locks of a store on its loop: a [LockTable] with timeouts and replies.
///
/// A lock is released when its commit has a number. The next owner gets its reply only when that
/// commit is visible. So it reads the value that stays until it writes the key itself.
///
/// A write without a transaction, and the commit of an optimistic one, take no locks if none
/// conflicts, since they are applied at once. Otherwise they wait for the locks on all their keys,
/// and hold them until they are written.
///
/// A wait times out only if the owner at the head of its queue has not changed for the timeout. So
/// any number of callers can queue for a hot key.
///
/// Owned by the store's loop.
public final class StoreLocks {
  /// Receives writes that waited for locks and can proceed.
  public interface WriteQueue {
    void resume(Participant participant);
  }

  /// An owner of locks with its waiting request.
  public static final class Participant {
    private final LockOwner owner;
    private final @Nullable PendingCommit commit;
    private final long sinceNanos;
    private final List<Runnable> onEnd = new ArrayList<>();

    /// When it began, or last received a lock that it had waited for.
    private long grantedNanos;

    /// The lock request that waits, or null if none does.
    private @Nullable LockRequest request;

    /// The timeout of the waiting request, or null if none is running.
    private @Nullable Timer timer;

    private Participant(LockOwner owner, @Nullable PendingCommit commit, long sinceNanos) {
      this.owner = owner;
      this.commit = commit;
      this.sinceNanos = sinceNanos;
      grantedNanos = sinceNanos;
    }

    /// The commit of a write that waited.
    public PendingCommit commit() {
      return Objects.requireNonNull(commit, "a write has a commit");
    }
  }

  private final Env env;
  private final Duration timeout;
  private final LockTable table;
  private final RecentWrites recent;
  private final WriteQueue writeQueue;
  private final TreeMap<Long, Participant> participants = new TreeMap<>();

  /// Participants with a granted lock whose keys have newer commits that are not visible yet.
  private final List<Participant> awaitingPublish = new ArrayList<>();

  /// The number of single writes that have waited. Their owners get its negative as their id.
  private long writes;

  /// The last visible commit.
  private long published;

  /// The last commit in the engine.
  private long applied;

  private boolean closed;

  public StoreLocks(
      Env env, LockConfig config, RecentWrites recent, long sequence, WriteQueue writeQueue) {
    this.env = env;
    this.recent = recent;
    this.writeQueue = writeQueue;
    timeout = config.timeout();
    table = new LockTable(config.deadlocks(), config.maxPerTransaction(), config.maxTotal());
    published = sequence;
    applied = sequence;
  }

  public void lock(LockRequest request) {
    if (closed) {
      request.reply().accept(new Outcome.StoreClosed());
      return;
    }
    var participant =
        participants.computeIfAbsent(
            request.transaction(),
            number -> new Participant(new LockOwner(number), null, env.clock().nanos()));
    var abort = participant.owner.abort;
    if (abort != null) {
      request.reply().accept(aborted(abort));
      return;
    }
    participant.request = request;
    boolean granted;
    try {
      granted = table.request(participant.owner, request.scope());
    } catch (ConcordException refused) {
      answer(participant, new Outcome.Rejected(refused));
      return;
    }
    if (granted) {
      granted(participant);
    } else {
      await(participant);
    }
    dispatchEvents();
  }

  /// Whether no locks are held or requested.
  public boolean isIdle() {
    return table.isEmpty();
  }

  /// Whether a commit can be written now. If not, it waits here, and later goes to the [WriteQueue]
  /// or gets a reply.
  public boolean admit(PendingCommit commit) {
    if (table.isEmpty() || commit.transaction() != PendingCommit.NO_TRANSACTION || isFree(commit)) {
      return true;
    }
    if (closed) {
      commit.reply().accept(new Outcome.StoreClosed());
      return false;
    }
    var owner = new LockOwner(- ++writes);
    var participant = new Participant(owner, commit, env.clock().nanos());
    participants.put(owner.number, participant);
    boolean granted = table.request(owner, LockScope.ofWrites(commit.batch()));
    Check.that(!granted, "a write waits only for locks that others hold");
    await(participant);
    dispatchEvents();
    return false;
  }

  private boolean isFree(PendingCommit commit) {
    for (var change : commit.batch().changes()) {
      boolean free =
          switch (change) {
            case WriteBatch.Change.Single single -> table.isFree(single.key());
            case WriteBatch.Change.DeleteRange(var range) -> table.isFree(range);
          };
      if (!free) {
        return false;
      }
    }
    return true;
  }

  /// The transaction is about to commit. Returns the reason if it was aborted; null if it can
  /// commit.
  public @Nullable Outcome startCommit(long transaction, WriteBatch batch) {
    var owner =
        Objects.requireNonNull(
                participants.get(transaction), "a committing transaction holds locks")
            .owner;
    var abort = owner.abort;
    if (abort != null) {
      return aborted(abort);
    }
    Check.that(owner.coversWrites(batch), "a transaction writes only keys that it has locked");
    table.startCommit(owner);
    return null;
  }

  /// A transaction or write has its commit number, or has ended without one.
  public void end(long number) {
    var participant = participants.get(number);
    if (participant != null) {
      end(participant);
    }
  }

  public void end(Participant participant) {
    participants.remove(participant.owner.number);
    stopWaiting(participant);
    table.release(participant.owner);
    participant.onEnd.forEach(Runnable::run);
    dispatchEvents();
  }

  /// Runs `done` when `transaction` has ended, and after the lock timeout at the latest.
  public void awaitEnd(long transaction, Runnable done) {
    var participant = participants.get(transaction);
    if (participant == null || closed) {
      done.run();
      return;
    }
    var timer = env.loop().after(timeout, done);
    participant.onEnd.add(() -> {
      timer.cancel();
      done.run();
    });
  }

  /// Rejects the lock request of `transaction`, if it waits. The transaction keeps its other locks.
  public void interrupt(long transaction) {
    var participant = participants.get(transaction);
    if (participant != null) {
      interrupt(participant);
    }
  }

  /// Rejects the write of `batch`, if it waits for locks.
  @SuppressWarnings("ReferenceEquality") // each write has a batch of its own
  public void interrupt(WriteBatch batch) {
    participants.values().stream()
        .filter(each -> each.commit != null && each.commit.batch() == batch)
        .findFirst()
        .ifPresent(this::interrupt);
  }

  private void interrupt(Participant participant) {
    if (participant.timer != null) {
      stopWaiting(participant);
      table.cancel(participant.owner);
      answer(participant, new Outcome.Rejected(interrupted()));
      dispatchEvents();
    }
  }

  /// The exception for a caller whose wait was interrupted.
  public static ConcordException interrupted() {
    return new ConcordException(
        ErrorCode.CANCELED,
        "the thread was interrupted while it waited for a lock: the call wrote nothing");
  }

  /// The commit `sequence` is in the engine.
  public void applied(long sequence) {
    applied = sequence;
  }

  /// All commits in the engine are visible.
  public void published() {
    published = applied;
    if (!awaitingPublish.isEmpty()) {
      var seeing = List.copyOf(awaitingPublish);
      awaitingPublish.clear();
      seeing.forEach(this::answerVisible);
    }
  }

  /// Grants no more locks. All waiting requests fail.
  public void close() {
    closed = true;
    for (var participant : List.copyOf(participants.values())) {
      boolean waits = participant.owner.wait != null || participant.request != null;
      if (waits) {
        stopWaiting(participant);
        table.cancel(participant.owner);
        answer(participant, new Outcome.StoreClosed());
      }
      participant.onEnd.forEach(Runnable::run);
    }
    dispatchEvents();
  }

  /// Replies to the owners for which the lock table has an event.
  private void dispatchEvents() {
    for (var event = table.poll(); event != null; event = table.poll()) {
      var participant = participants.get(event.owner().number);
      if (participant == null) {
        continue;
      }
      stopWaiting(participant);
      switch (event) {
        case LockTable.Event.Granted _ -> {
          participant.grantedNanos = env.clock().nanos();
          if (participant.commit != null) {
            writeQueue.resume(participant);
          } else {
            granted(participant);
          }
        }
        case LockTable.Event.Aborted(_, var abort) -> answer(participant, aborted(abort));
      }
    }
  }

  private void granted(Participant participant) {
    var request = participant.request;
    if (request == null) {
      return;
    }
    var scope = request.scope();
    boolean visible =
        published == applied
            || recent.findConflict(new ValidationSet(published, scope.keys(), scope.ranges()))
                == null;
    if (visible) {
      answerVisible(participant);
    } else {
      awaitingPublish.add(participant);
    }
  }

  private void answerVisible(Participant participant) {
    var request = participant.request;
    if (request != null) {
      var conflict = recent.findConflict(request.validation());
      answer(
          participant,
          conflict == null ? new Outcome.Done(published) : new Outcome.Conflicted(conflict));
    }
  }

  private static Outcome aborted(Abort abort) {
    return new Outcome.Aborted(abort.winner(), abort.reason());
  }

  /// Replies to the waiting request, if there is one. A write that gets its reply here was not
  /// written.
  private void answer(Participant participant, Outcome outcome) {
    var commit = participant.commit;
    var request = participant.request;
    if (commit != null) {
      participants.remove(participant.owner.number);
      commit.reply().accept(outcome);
    } else if (request != null) {
      participant.request = null;
      request.reply().accept(outcome);
    }
  }

  private void await(Participant participant) {
    participant.timer = env.loop().after(timeout, () -> timeOut(participant));
  }

  private static void stopWaiting(Participant participant) {
    var timer = participant.timer;
    if (timer != null) {
      timer.cancel();
      participant.timer = null;
    }
  }

  private void timeOut(Participant participant) {
    var head = participants.get(headOfQueue(participant.owner).number);
    long left = head == null ? 0 : head.grantedNanos + timeout.toNanos() - env.clock().nanos();
    if (left > 0) {
      participant.timer = env.loop().after(Duration.ofNanos(left), () -> timeOut(participant));
      return;
    }
    participant.timer = null;
    var reason = timeoutMessage(participant);
    table.cancel(participant.owner);
    answer(participant, new Outcome.TimedOut(reason));
    dispatchEvents();
  }

  private LockOwner headOfQueue(LockOwner waiter) {
    var at = waiter;
    while (at.wait != null) {
      at = table.blockers(at).getFirst();
    }
    return at;
  }

  /// Follows the waits to the owner that does not wait: all others wait for that one.
  private String timeoutMessage(Participant participant) {
    var text = new StringBuilder("no lock within " + timeout.toMillis() + " ms: ");
    var at = participant.owner;
    for (var wait = at.wait; wait != null; wait = at.wait) {
      var next = table.blockers(at).getFirst();
      text.append(at).append(" waits for ").append(wait.scope).append(" behind ");
      text.append(next).append(next.wait == null ? "" : "; ");
      at = next;
    }
    var last = participants.get(at.number);
    if (last != null) {
      double seconds = (env.clock().nanos() - last.sinceNanos) / 1e9;
      text.append(String.format(Locale.ROOT, ", which began to lock %.3f s ago", seconds));
    }
    return text.append(" and has not ended. LockOptions.withTimeout sets the time").toString();
  }
}
