package io.concordkv.sim.split;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cut.CutPosition;
import io.concordkv.sim.violation.Violation;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Takes snapshots across shards, and reads them later, also from the halves of split shards. One
/// writer increments the versions of a ring of keys round-robin. Each snapshot must be:
///
/// - atomic: it has all keys of a [RepeatedCommit], or none;
/// - ordered: it has a write to the ring only together with all earlier ones;
/// - fresh: it has all writes and commits that were acknowledged before its start.
final class SnapshotAudit {
  private static final List<Bytes> RING =
      Stream.of("a", "bb", "ccc", "dddd", "eeeee").map(name -> Bytes.of("ring/" + name)).toList();
  private static final Duration TIMEOUT = Duration.ofMillis(1800);
  private static final int READERS = 2;

  /// Failed reads after which a snapshot is abandoned. It may be compacted.
  private static final int MAX_FAILURES = 12;

  private final GrowingKeyspace keyspace;
  private final List<RepeatedCommit> commits;
  private long acknowledged;
  private boolean finished;

  SnapshotAudit(GrowingKeyspace keyspace, List<RepeatedCommit> commits) {
    this.keyspace = keyspace;
    this.commits = commits;
  }

  void start() {
    write();
    for (int i = 0; i < READERS; i++) {
      take();
    }
  }

  /// Whether a snapshot that started after the workload's end has been checked.
  boolean isFinished() {
    return finished;
  }

  private void write() {
    if (keyspace.stopped) {
      return;
    }
    var key = RING.get((int) (acknowledged % RING.size()));
    keyspace.write(
        key,
        GrowingKeyspace.putOnce(key, acknowledged / RING.size()),
        _ -> {
          acknowledged++;
          keyspace.later(acknowledged % RING.size() == 0 ? 200 : 1, this::write);
        },
        this::write);
  }

  private void takeLater() {
    if (!finished) {
      keyspace.later(600, this::take);
    }
  }

  private void take() {
    var node = keyspace.someNode();
    var router = node == null ? null : GrowingKeyspace.router(node);
    if (node == null || router == null) {
      takeLater();
      return;
    }
    var snapshot = new Snapshot();
    node.cuts()
        .take(
            router.keyspace(),
            TIMEOUT,
            keyspace.once(
                cut -> keyspace.later(200, () -> snapshot.read(cut, Bytes.EMPTY)),
                this::takeLater));
  }

  private final class Snapshot {
    final long leastWrites = acknowledged;
    final Set<RepeatedCommit> leastCommits =
        commits.stream().filter(RepeatedCommit::isAcknowledged).collect(Collectors.toSet());
    final boolean last = keyspace.stopped;
    final TreeMap<Bytes, Long> versions = new TreeMap<>();
    int failures;

    /// Reads the shards from the bucket `from` on.
    void read(List<CutPosition> cut, Bytes from) {
      Runnable failed =
          () ->
              keyspace.later(
                  50,
                  ++failures < MAX_FAILURES
                      ? () -> read(cut, from)
                      : SnapshotAudit.this::takeLater);
      var node = keyspace.someNode();
      var router = node == null ? null : GrowingKeyspace.router(node);
      var shard =
          router == null
              ? null
              : router.all().stream()
                  .filter(each -> each.from().equals(from))
                  .findFirst()
                  .orElse(null);
      var position =
          shard == null
              ? null
              : cut.stream().filter(each -> covers(each, shard)).findFirst().orElse(null);
      if (shard == null || position == null) {
        failed.run();
        return;
      }
      var query = RangeQuery.of(Span.prefix(Bytes.EMPTY)).at(position.revision());
      keyspace.<Result.Ranged>call(
          _ -> shard,
          (replica, reply) -> replica.range(query, false, reply),
          found -> {
            failures = 0;
            found.pairs().forEach(pair -> versions.put(pair.key(), pair.version()));
            if (shard.to().isEmpty()) {
              judge();
            } else {
              read(cut, shard.to());
            }
          },
          failed);
    }

    private void judge() {
      var ring = RING.stream().map(key -> versions.getOrDefault(key, 0L)).toList();
      long writes = ring.stream().mapToLong(Long::longValue).sum();
      var ordered =
          IntStream.range(0, RING.size())
              .mapToObj(i -> Math.ceilDiv(writes - i, RING.size()))
              .toList();
      Violation.unless(
          ring.equals(ordered) && writes >= leastWrites,
          SplitWorkload.SNAPSHOTS,
          () ->
              "the ring has the versions %s after %d acknowledged writes"
                  .formatted(ring, leastWrites));
      commits.forEach(
          commit -> commit.judge(versions, leastCommits.contains(commit), SplitWorkload.SNAPSHOTS));
      finished |= last;
      takeLater();
    }
  }

  private static boolean covers(CutPosition position, ShardDescriptor shard) {
    return position.from().compareTo(shard.from()) <= 0
        && (position.to().isEmpty()
            || (!shard.to().isEmpty() && shard.to().compareTo(position.to()) <= 0));
  }
}
