package io.concordkv.txn;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.Operation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The entries that need locks in a shard, at its leader. An entry is proposed when neither an
/// intent nor another entry excludes it. Waiting entries are served by rank. So an old transaction
/// is not overtaken by newer ones.
///
/// An entry does not wait for intents whose end is in the log before it, and not for decisions,
/// which leave no intent.
///
/// Reads wait in the same queue until no intent excludes them ([ReadBarrier]).
///
/// Interactive locks of other transactions exclude an entry, too. They are only hints, so an entry
/// that has waited for 100 ms removes them.
///
/// A coordinator can reserve the keys of a decision that it proposes later. A reservation waits
/// like an entry, and then excludes other entries. It exists only in memory, and does not delay
/// reads.
///
/// The order only saves attempts. Each replica checks the locks again when it applies an entry.
final class LockQueue {
  static final int MAX_WAITING = 1000;

  /// Time for which an entry respects the interactive locks of others.
  static final long RESPECT_NANOS = 100_000_000;

  private static final Comparator<Place> ORDER =
      Comparator.comparing(Place::rank)
          .thenComparingLong(place -> place.id().shard())
          .thenComparingLong(place -> place.id().term())
          .thenComparingLong(place -> place.id().number());

  private final TransactionState state;
  private final HeldLocks interactive;
  private final Predicate<TransactionId> ending;
  private final Consumer<TransactionEntry> propose;
  private final BiConsumer<TransactionEntry.OfTransaction, StepResult> end;
  private final TreeMap<Place, Request> waiting = new TreeMap<>(ORDER);
  private final LinkedHashMap<TransactionId, Entry> proposed = new LinkedHashMap<>();
  private final LinkedHashMap<TransactionId, Entry> reserved = new LinkedHashMap<>();

  /// The shard in the ids of reads and of interactive locks. No commit has it.
  private static final long NO_SHARD = 0;

  private record Place(TransactionRank rank, TransactionId id) {}

  private sealed interface Request {
    Place place();

    /// The conditions and writes of the request, for [TransactionState#holder].
    Operation.GuardedCommit content();

    PartLocks locks();

    /// The time until which the request may wait.
    long endNanos();
  }

  /// @param onReserved null unless the entry only reserves its keys
  private record Entry(
      Place place,
      TransactionEntry.OfTransaction entry,
      Operation.GuardedCommit content,
      PartLocks locks,
      long sinceNanos,
      long endNanos,
      @Nullable LongConsumer onReserved)
      implements Request {}

  /// @param index the position from which on a free state counts
  private record Read(
      Place place, long index, Operation.GuardedCommit content, PartLocks locks, long endNanos)
      implements Request {}

  /// @param interactive the locks that transactions have before their commit
  /// @param ending whether the end of the transaction's intent comes before the next proposed entry
  /// @param propose proposes an entry, whose result arrives in [#applied]
  /// @param end receives the final result of each entry
  LockQueue(
      TransactionState state,
      HeldLocks interactive,
      Predicate<TransactionId> ending,
      Consumer<TransactionEntry> propose,
      BiConsumer<TransactionEntry.OfTransaction, StepResult> end) {
    this.state = state;
    this.interactive = interactive;
    this.ending = ending;
    this.propose = propose;
    this.end = end;
  }

  boolean isEmpty() {
    return waiting.isEmpty() && proposed.isEmpty();
  }

  boolean hasWaiting() {
    return !waiting.isEmpty();
  }

  /// @param endNanos the time until which the entry may wait; `nowNanos`: it must not wait
  void add(
      TransactionEntry.OfTransaction entry,
      TransactionRank rank,
      TransactionPart part,
      long endNanos,
      long nowNanos) {
    var place = new Place(rank, entry.transaction());
    var content = part.content();
    var request = new Entry(place, entry, content, PartLocks.of(content), nowNanos, endNanos, null);
    if (reserved.remove(entry.transaction()) == null) {
      admit(request, nowNanos);
    } else {
      // Later entries and interactive locks wait for this one. The entries can follow it in the
      // log.
      propose(request);
      retry(nowNanos);
    }
  }

  /// Reserves the keys of `decision` until [#add] or [#release], and then passes the time to
  /// `onReserved`. If the keys stay locked until `endNanos`, the decision ends.
  void reserve(
      TransactionEntry.Decide decision,
      TransactionRank rank,
      long endNanos,
      long nowNanos,
      LongConsumer onReserved) {
    var place = new Place(rank, decision.transaction());
    var content = decision.part().content();
    var locks = PartLocks.of(content);
    admit(new Entry(place, decision, content, locks, nowNanos, endNanos, onReserved), nowNanos);
  }

  /// Ends the reservation of a transaction, or its wait for one. Others follow at the next
  /// [#retry].
  void release(TransactionId transaction, TransactionRank rank) {
    reserved.remove(transaction);
    waiting.remove(new Place(rank, transaction));
  }

  /// Holds back later transactions until no intent excludes the read. A repeated barrier replaces
  /// the earlier one.
  void add(ReadBarrier barrier, long nowNanos) {
    var place = new Place(barrier.rank(), standIn(barrier.rank()));
    waiting.remove(place);
    var compares =
        barrier.spans().stream()
            .map(span ->
                new Compare(span, Compare.Target.VERSION, Compare.Result.ANY, 0, Bytes.EMPTY))
            .toList();
    var content = new Operation.GuardedCommit(compares, List.of(), List.of());
    long endNanos = nowNanos + ReadBarrier.VALID_NANOS;
    var read = new Read(place, barrier.index(), content, PartLocks.of(content), endNanos);
    if (!isFree(read) && waiting.size() < MAX_WAITING) {
      waiting.put(place, read);
    }
  }

  /// Whether the applied state is a position at which the read can run. Proposed entries do not
  /// matter: their intents come later in the log.
  private boolean isFree(Read read) {
    return state.appliedIndex() >= read.index
        && state.holder(read.place.id()::equals, read.content) == null;
  }

  private void admit(Entry request, long nowNanos) {
    var holder = holder(request, waiting.headMap(request.place).values(), nowNanos);
    if (holder == null && request.onReserved != null) {
      reserved.put(request.place.id(), request);
      request.onReserved.accept(nowNanos);
    } else if (holder == null) {
      propose(request);
    } else if (request.endNanos - nowNanos > 0 && waiting.size() < MAX_WAITING) {
      waiting.put(request.place, request);
    } else {
      end.accept(request.entry, new StepResult.Locked(holder));
    }
  }

  private void propose(Entry request) {
    proposed.put(request.place.id(), request);
    propose.accept(request.entry);
  }

  /// The transaction that excludes the request; null if there is none. Removes interactive locks
  /// for which the request has waited long enough.
  private @Nullable TransactionId holder(Entry request, Iterable<Request> ahead, long nowNanos) {
    var self = request.place.id();
    var holder = intentHolder(self, request.content);
    if (holder != null) {
      return holder;
    }
    for (var other : proposed.values()) {
      var id = other.place.id();
      if (other.entry instanceof TransactionEntry.Prepare
          && !id.equals(self)
          && !ending.test(id)
          && other.locks.excludes(request.locks)) {
        return id;
      }
    }
    for (var other : reserved.values()) {
      if (other.locks.excludes(request.locks)) {
        return other.place.id();
      }
    }
    // A decision writes in one step, so no read has to wait for it.
    boolean decides = request.entry instanceof TransactionEntry.Decide;
    var rank = request.place.rank();
    // Older entries wait for the interactive locks of this transaction: it must not wait for them.
    boolean locked = interactive.covers(rank, request.locks);
    for (var other : ahead) {
      boolean passes = other instanceof Read ? decides : locked;
      if (!passes && other.locks().excludes(request.locks)) {
        return other.place().id();
      }
    }
    var lock = interactive.conflict(rank, request.locks);
    if (lock != null && nowNanos - request.sinceNanos >= RESPECT_NANOS) {
      interactive.conflicts(rank, request.locks).forEach(interactive::remove);
      return null;
    }
    return lock == null ? null : standIn(lock.owner().rank);
  }

  /// A transaction whose intent can still exist when the next proposed entry is applied.
  private @Nullable TransactionId intentHolder(
      TransactionId self, Operation.GuardedCommit content) {
    return state.holder(other -> other.equals(self) || ending.test(other), content);
  }

  /// An id for a read or a transaction that has no coordinator.
  private static TransactionId standIn(TransactionRank rank) {
    return new TransactionId(NO_SHARD, 0, rank.number() & Long.MAX_VALUE);
  }

  /// Whether a commit of another transaction has locked keys of `part`, or is about to.
  ///
  /// @param resolving whether the outcome of a transaction is known
  boolean isCommitting(
      TransactionRank rank, TransactionPart part, Predicate<TransactionId> resolving) {
    if (state.holder(resolving, part.content()) != null) {
      return true;
    }
    var locks = PartLocks.of(part.content());
    return Stream.concat(proposed.values().stream(), reserved.values().stream())
        .anyMatch(other ->
            other.locks.excludes(locks)
                && !other.place.rank().equals(rank)
                && !resolving.test(other.place.id()));
  }

  /// Whether a proposed entry of the transaction may create an intent.
  boolean hasProposed(TransactionId transaction) {
    return proposed.containsKey(transaction);
  }

  /// Removes the waiting entry of an aborted transaction.
  void remove(TransactionId transaction, long nowNanos) {
    if (waiting.keySet().removeIf(place -> place.id().equals(transaction))) {
      retry(nowNanos);
    }
  }

  /// An entry was applied, or will never be. A later write can have locked its keys meanwhile: it
  /// then returns to the queue.
  void applied(TransactionId transaction, StepResult result, long nowNanos) {
    var request = proposed.remove(transaction);
    if (request == null) {
      return;
    }
    if (result instanceof StepResult.Locked && request.endNanos - nowNanos > 0) {
      admit(request, nowNanos);
    } else {
      end.accept(request.entry, result);
    }
  }

  /// Proposes the waiting entries whose locks are free, and ends the barriers of free reads.
  void retry(long nowNanos) {
    if (waiting.isEmpty()) {
      return;
    }
    var ahead = new ArrayList<Request>();
    for (var request : List.copyOf(waiting.values())) {
      boolean free =
          switch (request) {
            case Entry entry -> holder(entry, ahead, nowNanos) == null;
            case Read read -> isFree(read);
          };
      if (!free && request.endNanos() - nowNanos > 0) {
        ahead.add(request);
        continue;
      }
      waiting.remove(request.place());
      if (request instanceof Entry entry) {
        admit(entry, nowNanos);
      }
    }
  }

  /// The transactions with an intent that excludes a waiting entry.
  List<TransactionId> holders() {
    var holders = new ArrayList<TransactionId>();
    for (var request : waiting.values()) {
      var holder = intentHolder(request.place().id(), request.content());
      if (holder != null) {
        holders.add(holder);
      }
    }
    return holders;
  }
}
