package io.concordkv.node.transaction;

import io.concordkv.base.env.Clock;
import io.concordkv.base.env.Env;
import io.concordkv.txn.TransactionId;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// Asks the leaders of shards for the transactions of coordinators that are closing or dropped.
/// Inquiries and findings may be lost, so the owner of a poll asks repeatedly.
final class ShardPolls {
  /// Maximum number of shards that a poll asks at a time.
  private static final int MAX_ASKED = 256;

  /// Time after its last inquiry for which a poll accepts findings.
  private static final long OPEN_NANOS = 10_000_000_000L;

  private final Clock clock;
  private final int maxAsked;
  private final BiConsumer<Long, Inquiry> send;
  private final TreeMap<Long, Poll> open = new TreeMap<>();

  /// The number of the last poll.
  private long numbers;

  /// A question for the leader of a shard. It responds when its log has a fence ([DropFence]).
  ///
  /// @param mapVersion the version of the shard map for the fence, or 0 if no fence is needed
  /// @param coordinators the shards whose transactions the findings list
  /// @param committed transactions that another shard knows as committed
  record Inquiry(
      long number, long mapVersion, List<Long> coordinators, List<TransactionId> committed)
      implements TransactionFrames.Content {}

  /// The response to an [Inquiry].
  ///
  /// @param pending the transactions with pending writes in the shard
  /// @param committed the transactions with a record in the shard, or a copy of it
  /// @param owed the number of the shard's own transactions whose outcome others may still need
  record Findings(
      long number, List<TransactionId> pending, List<TransactionId> committed, long owed)
      implements TransactionFrames.Content {}

  /// @param first a random number, so that findings for an earlier process match no poll
  /// @param send sends an inquiry to the leader of a shard
  ShardPolls(Env env, long first, BiConsumer<Long, Inquiry> send) {
    maxAsked = env.limit("transaction/polled-shards", MAX_ASKED, 2);
    clock = env.clock();
    this.send = send;
    numbers = first;
  }

  Poll begin(long mapVersion, List<Long> coordinators) {
    long now = clock.nanos();
    open.values().removeIf(poll -> now - poll.askedNanos > OPEN_NANOS);
    return new Poll(++numbers, mapVersion, coordinators);
  }

  void found(long shard, Findings findings) {
    var poll = open.get(findings.number());
    if (poll != null) {
      poll.findings.put(shard, findings);
    }
  }

  /// The latest findings of shards about the same coordinators.
  final class Poll {
    private final long number;
    private final long mapVersion;
    private final List<Long> coordinators;
    private final TreeMap<Long, Findings> findings = new TreeMap<>();

    /// The time of the last question. A poll that is no longer asked is forgotten.
    private long askedNanos;

    /// The shard with which the next inquiries begin.
    private long next;

    private Poll(long number, long mapVersion, List<Long> coordinators) {
      this.number = number;
      this.mapVersion = mapVersion;
      this.coordinators = coordinators;
    }

    /// Asks some of the shards, round-robin. Each learns which of its pending transactions have
    /// committed.
    void ask(SortedSet<Long> shards) {
      askedNanos = clock.nanos();
      open.put(number, this);
      var rotated = new LinkedHashSet<>(shards.tailSet(next));
      rotated.addAll(shards);
      var committed = committed();
      for (long shard : rotated.stream().limit(maxAsked).toList()) {
        var known = pending(List.of(shard)).stream().filter(committed::contains).toList();
        send.accept(shard, new Inquiry(number, mapVersion, coordinators, known));
        next = shard + 1;
      }
    }

    /// Discards the findings, and accepts no more.
    void end() {
      open.remove(number);
    }

    /// The findings of a shard, or null if it has not responded.
    @Nullable Findings of(long shard) {
      return findings.get(shard);
    }

    /// The transactions that any shard knows as committed.
    Set<TransactionId> committed() {
      var all = new LinkedHashSet<TransactionId>();
      findings.values().forEach(each -> all.addAll(each.committed()));
      return all;
    }

    /// The transactions with pending writes in any of `shards`.
    Set<TransactionId> pending(Collection<Long> shards) {
      var all = new LinkedHashSet<TransactionId>();
      for (long shard : shards) {
        var found = findings.get(shard);
        all.addAll(found == null ? List.of() : found.pending());
      }
      return all;
    }
  }
}
