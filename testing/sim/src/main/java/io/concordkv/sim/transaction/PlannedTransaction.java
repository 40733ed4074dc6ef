package io.concordkv.sim.transaction;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Addition;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.transaction.CommitRequest;
import io.concordkv.node.transaction.ExpiringCommit;
import io.concordkv.node.transaction.ReadVersion;
import io.concordkv.sim.transaction.ObservedTransaction.Outcome;
import io.concordkv.sim.violation.Violation;
import io.concordkv.txn.Priority;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// A transaction of a client, from its first read to its outcome.
final class PlannedTransaction {
  private static final long TIMEOUT_MILLIS = 3000;

  /// The key to which every third writing transaction adds 1, in each of its shards.
  static final String TALLY = "tally";

  /// The key to which every second of these also adds 1, with a TTL.
  static final String WINDOW = "window";

  private static final long WINDOW_SECONDS = 2;

  final long number;
  final long calledNanos;
  final Kind kind;

  /// The keys, and the changes of their amounts.
  final SortedMap<ShardKey, Long> changes;

  private final TreeMap<ShardKey, Read> reads = new TreeMap<>();
  private final Bytes idempotencyKey;
  private final boolean validates;

  /// The number of requests without a final response.
  private int sent;

  /// The locks of the transaction, or null if its client uses none.
  @Nullable AccountLocks locks;

  /// The parts in [TransientKeyspaces].
  List<CommitRequest.Part> transients = List.of();

  /// The tally whose add has a bound, or null if there is none.
  private @Nullable ShardKey bounded;

  /// Whether that bound is the lower one.
  private boolean needsOtherAdd;

  /// The bounded add; null until its tally is read.
  private @Nullable Addition boundedAdd;

  /// What a transaction does with its keys.
  enum Kind {
    /// Moves an amount between accounts, if they are unchanged since it read them.
    TRANSFER,
    /// Writes without any condition. A second execution would leave no other trace than a version.
    NOTE,
    /// Checks that its reads are all still true.
    AUDIT
  }

  /// The pair that a read returned.
  ///
  /// @param revision the revision of the key-value pair, or 0 if the key is missing
  private record Read(AccountBalance balance, long revision) {}

  PlannedTransaction(
      long number,
      long calledNanos,
      Kind kind,
      SortedMap<ShardKey, Long> changes,
      SplittableRandom chance) {
    this.number = number;
    this.calledNanos = calledNanos;
    this.kind = kind;
    this.changes = changes;
    idempotencyKey = new ByteWriter(16).u64(number).u64(chance.nextLong()).finish();
    validates = chance.nextBoolean();
  }

  void read(ShardKey key, AccountBalance balance, long revision) {
    reads.put(key, new Read(balance, revision));
  }

  /// The next key to read; null if all necessary reads are done.
  @Nullable ShardKey unread() {
    if (kind == Kind.NOTE) {
      return null;
    }
    var unread = changes.keySet().stream().filter(key -> !reads.containsKey(key)).toList();
    if (unread.isEmpty()) {
      return null;
    }
    // Different orders of locks lead to deadlocks.
    return locks != null && locks.reversed ? unread.getLast() : unread.getFirst();
  }

  /// Whether the writes of the transaction with this number include [#TALLY].
  static boolean adds(long number) {
    return number % 3 == 0;
  }

  /// Gives most transactions with adds a bound in one shard. It is next to the tally's value, so
  /// the result depends on concurrent transactions.
  void drawBound(SplittableRandom chance) {
    if (kind != Kind.AUDIT && adds(number) && chance.nextInt(3) > 0) {
      var keys = List.copyOf(changes.keySet());
      bounded = new ShardKey(keys.get(chance.nextInt(keys.size())).shard(), TALLY);
      needsOtherAdd = chance.nextInt(4) == 0;
    }
  }

  /// The tally to read before the accounts, or null if there is none. The commit does not validate
  /// that read.
  @Nullable ShardKey unreadTally() {
    return boundedAdd == null ? bounded : null;
  }

  void readTally(long value) {
    boundedAdd =
        needsOtherAdd
            ? new Addition(Bytes.of(TALLY), 1, value + 2, Long.MAX_VALUE)
            : new Addition(Bytes.of(TALLY), 1, 0, value + 1);
  }

  boolean hasBound() {
    return bounded != null;
  }

  /// Whether an earlier request may have committed.
  boolean wasSent() {
    return sent > 0;
  }

  /// The next request for the commit.
  ///
  /// @param keyspaces the keyspace of each shard
  CommitRequest request(SortedMap<Long, Integer> keyspaces) {
    var byShard = new TreeMap<Long, List<ShardKey>>();
    changes
        .keySet()
        .forEach(key -> byShard.computeIfAbsent(key.shard(), _ -> new ArrayList<>()).add(key));
    var parts = new ArrayList<>(transients);
    // A node with an old shard map does not know all keyspaces, and refuses the commit.
    byShard.forEach(
        (shard, keys) -> parts.add(part(keyspaces.getOrDefault(shard, -shard.intValue()), keys)));
    var priority = locks == null ? Priority.NORMAL : locks.priority;
    var rank = locks == null ? null : locks.rank;
    var request =
        CommitRequest.withoutAge(parts, priority, rank, idempotencyKey, sent > 0, TIMEOUT_MILLIS);
    sent++;
    return request;
  }

  /// The TTLs of the adds in `request`.
  static Map<ExpiringCommit.AddedKey, Long> ttls(CommitRequest request) {
    var ttls = new LinkedHashMap<ExpiringCommit.AddedKey, Long>();
    var window = Bytes.of(WINDOW);
    for (var part : request.parts()) {
      if (part.writes().contains(Addition.putWithLease(window, 0))) {
        ttls.put(new ExpiringCommit.AddedKey(part.keyspace(), window), WINDOW_SECONDS);
      }
    }
    return ttls;
  }

  private CommitRequest.Part part(int keyspace, List<ShardKey> keys) {
    var versions = new ArrayList<ReadVersion>();
    var compares = new ArrayList<Compare>();
    var writes = new ArrayList<Operation>();
    for (var key : keys) {
      var span = Span.of(Bytes.of(key.key()));
      var read = reads.get(key);
      if (read != null && validates) {
        versions.add(ReadVersion.inOneShard(span, read.revision, read.revision == 0 ? 0 : 1));
      } else if (read != null) {
        compares.add(
            new Compare(
                span, Compare.Target.MOD, Compare.Result.EQUAL, read.revision, Bytes.EMPTY));
      }
      if (kind != Kind.AUDIT) {
        long amount = read == null ? 0 : read.balance.amount() + changes.getOrDefault(key, 0L);
        var value = new AccountBalance(amount, number).encode();
        writes.add(new Operation.Put(span.key(), value, 0, false, false, false));
      }
    }
    if (kind != Kind.AUDIT && adds(number)) {
      var add =
          boundedAdd != null && bounded != null && bounded.shard() == keys.getFirst().shard()
              ? boundedAdd
              : new Addition(Bytes.of(TALLY), 1, 0, Long.MAX_VALUE);
      compares.add(add.condition());
      writes.add(add.put());
      if (number % 2 == 0) {
        var hit = new Addition(Bytes.of(WINDOW), 1, 0, Long.MAX_VALUE);
        compares.add(hit.condition());
        writes.add(hit.put());
      }
    }
    return new CommitRequest.Part(keyspace, Principal.NOBODY, versions, compares, writes);
  }

  /// @param answeredNanos [ObservedTransaction#NEVER] without a response
  ObservedTransaction record(Outcome outcome, long answeredNanos) {
    var seen = new TreeMap<ShardKey, Long>();
    if (outcome == Outcome.COMMITTED) {
      reads.forEach((key, read) -> seen.put(key, read.balance.writer()));
    }
    var written = kind == Kind.AUDIT ? new TreeMap<ShardKey, Long>() : changes;
    return ObservedTransaction.of(
        number, calledNanos, answeredNanos, outcome, seen, written.keySet());
  }

  /// Records that the commit has failed at the bounds of `add`.
  ///
  /// @param errorNumber a number that no transaction has
  ObservedAddError recordError(Addition add, long errorNumber, long answeredNanos) {
    // The only conditions in transient keyspaces are false ones.
    if (bounded == null
        || !add.equals(boundedAdd)
        || transients.stream().anyMatch(part -> !part.compares().isEmpty())) {
      throw new Violation(TransactionCheck.ADD_ERROR, add + " cannot be the failure of " + this);
    }
    var seen = record(Outcome.COMMITTED, answeredNanos).reads();
    return new ObservedAddError(
        ObservedTransaction.of(
            errorNumber, calledNanos, answeredNanos, Outcome.COMMITTED, seen, Set.of()),
        bounded,
        add.min(),
        add.max());
  }

  @Override
  public String toString() {
    return "%s %d of %s, sent %d times".formatted(kind, number, changes, sent);
  }
}
