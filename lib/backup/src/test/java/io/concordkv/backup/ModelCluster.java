package io.concordkv.backup;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.ContentHash;
import io.concordkv.backup.journal.HistoryIds;
import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.JournalSource;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.backup.journal.SourceIdentity;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.base.wiring.Completion;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Shards with two-phase commits, drops, splits and lost records, as a source with slow and failing
/// calls. It remembers the state at each position, so it can judge any cut.
final class ModelCluster implements JournalSource {
  static final long ID = 7;
  static final String SECRET = "a secret value";
  private static final int WHOLE = 64;

  private final Env env;
  private final RandomGenerator chance;
  private final TreeMap<Long, Shard> shards = new TreeMap<>();
  private final List<Commit> commits = new ArrayList<>();
  private int keyspaces;
  private long version;
  boolean faults;
  HistoryIds ids = HistoryIds.NONE;

  /// If set, the response of leaders that do not know of their successors.
  @Nullable ShardPositions stale;

  /// The responses of leaders that lag, by shard, to each read of records.
  final TreeMap<Long, JournalSource.Records> reads = new TreeMap<>();

  boolean unreachable;

  /// The least time that each request and each response takes.
  Duration delay = Duration.ZERO;

  long leaderless;
  int keysHash;
  ShardPositions retained = ShardPositions.NONE;
  long retainedMillis;

  private record Step(String kind, int commit, JournalItem.Change record) {}

  private final class Shard {
    final long id = shards.size() + 1L;
    final int keyspace;
    final int share;
    final List<Step> steps = new ArrayList<>();
    final List<Shard> halves = new ArrayList<>();
    final Set<Integer> inherited = new TreeSet<>();
    long trimmed;
    boolean dropped;

    Shard(int keyspace, int share) {
      this.keyspace = keyspace;
      this.share = share;
      shards.put(id, this);
      version++;
    }

    long position() {
      return dropped ? ShardPositions.DROPPED : steps.size();
    }

    Set<Integer> had(String kind, long position) {
      return steps.stream()
          .limit(position)
          .filter(step -> step.kind.equals(kind))
          .map(Step::commit)
          .collect(Collectors.toCollection(TreeSet::new));
    }

    Set<Integer> records(long position) {
      var records = had("decide", position);
      records.removeAll(had("forget", position));
      return records;
    }

    Set<Integer> visible(long position, Set<Integer> committed) {
      var visible = had("prepare", position);
      visible.retainAll(committed);
      Stream.of(inherited, had("decide", position), had("resolve", position))
          .forEach(visible::addAll);
      return visible;
    }
  }

  private static final class Commit {
    static final List<String> STEPS = List.of("prepare", "decide", "resolve", "forget");

    /// The participant and the coordinator.
    final List<Shard> parts;

    int done;
    ShardPositions heard = ShardPositions.NONE;

    Commit(List<Shard> parts) {
      this.parts = parts;
    }
  }

  ModelCluster(Env env) {
    this.env = env;
    chance = env.random("cluster");
    for (int i = 0; i < 4; i++) {
      create();
    }
  }

  private void create() {
    var _ = new Shard(++keyspaces, WHOLE);
  }

  private static boolean isTransactional(int keyspace) {
    return keyspace % 4 != 0;
  }

  private List<Shard> live() {
    return shards.values().stream().filter(each -> !each.dropped).toList();
  }

  private <T> T any(List<T> items) {
    return items.get(chance.nextInt(items.size()));
  }

  /// Does one random step.
  void step() {
    var one = any(live());
    var other = any(live());
    var open = commits.stream().filter(each -> each.done < Commit.STEPS.size()).toList();
    int dice = chance.nextInt(faults ? 100 : 92);
    if (dice < 25 || (dice < 92 && open.isEmpty())) {
      if (open.size() < 3
          && one.id != other.id
          && (one.keyspace == other.keyspace
              || (isTransactional(one.keyspace) && isTransactional(other.keyspace)))) {
        commits.add(new Commit(List.of(one, other)));
      }
    } else if (dice < 92) {
      advance(any(open));
    } else if (dice < 96) {
      one.trimmed = one.position();
    } else if (dice < 97) {
      if (one.share > WHOLE / 4 && open.stream().noneMatch(each -> each.parts.contains(one))) {
        split(one);
      }
    } else if (one.share == WHOLE
        && open.stream().noneMatch(each -> each.parts.getLast().id == one.id)) {
      one.dropped = true;
      create();
    }
  }

  private void split(Shard parent) {
    for (int i = 0; i < 2; i++) {
      parent.halves.add(new Shard(parent.keyspace, parent.share / 2));
      parent.halves.getLast().inherited.addAll(parent.visible(parent.position(), Set.of()));
    }
    parent.dropped = true;
  }

  private void advance(Commit commit) {
    var shard = commit.parts.get(commit.done % 2);
    var kind = Commit.STEPS.get(commit.done++);
    if (!shard.dropped) {
      append(shard, kind, commits.indexOf(commit), commit.heard);
    }
    commit.heard = new ShardPositions(new TreeMap<>(Map.of(shard.id, shard.position())));
  }

  void put(long shard) {
    append(shard(shard), "put", -1, ShardPositions.NONE);
  }

  private void append(Shard shard, String kind, int commit, ShardPositions needs) {
    boolean unknown = faults && chance.nextInt(30) == 0;
    long position = shard.position() + 1;
    var id = List.of(Bytes.of("" + commit));
    shard.steps.add(
        new Step(
            kind,
            commit,
            new JournalItem.Change(
                position,
                now(),
                position,
                unknown ? ShardPositions.NONE : needs,
                unknown,
                kind.equals("decide") ? id : List.of(),
                kind.equals("forget") ? id : List.of(),
                Bytes.of(SECRET))));
  }

  long now() {
    return env.clock().wall().toEpochMilli();
  }

  private Shard shard(long id) {
    return requireNonNull(shards.get(id));
  }

  /// The position of each present shard at a time.
  ShardPositions at(long millis) {
    var positions = new TreeMap<Long, Long>();
    live()
        .forEach(each ->
            positions.put(
                each.id,
                each.steps.stream().filter(step -> step.record.millis() <= millis).count()));
    return new ShardPositions(positions);
  }

  /// The commits with a record in some shards of a cut.
  Set<Integer> records(ShardPositions cut, List<Long> ids) {
    return ids.stream()
        .flatMap(id -> shard(id).records(cut.of(id)).stream())
        .collect(Collectors.toSet());
  }

  /// Checks that a cut divides no commit and no keyspace.
  void judge(ShardPositions cut) {
    var present =
        cut.byShard().keySet().stream().filter(id -> cut.of(id) != ShardPositions.DROPPED).toList();
    var records = records(cut, present);
    var visible = new TreeMap<Long, Set<Integer>>();
    var shares = new TreeMap<Integer, Integer>();
    for (long id : present) {
      visible.put(id, shard(id).visible(cut.of(id), records));
      shares.merge(shard(id).keyspace, shard(id).share, Integer::sum);
    }
    live().stream()
        .filter(each ->
            cut.byShard().keySet().stream().anyMatch(id -> shard(id).keyspace == each.keyspace))
        .forEach(each -> shares.putIfAbsent(each.keyspace, 0));
    assertThat(shares.values()).as("whole keyspaces").allMatch(share -> share == WHOLE);
    assertThat(visible.values().stream().flatMap(Set::stream).distinct())
        .as("whole commits")
        .allMatch(commit ->
            commits.get(commit).parts.stream().allMatch(part -> has(part, commit, visible)));
  }

  private static boolean has(Shard shard, int commit, Map<Long, Set<Integer>> visible) {
    var own = visible.get(shard.id);
    return own != null
        ? own.contains(commit)
        : shard.dropped && shard.halves.stream().allMatch(half -> has(half, commit, visible));
  }

  private <T> void answer(long shard, Supplier<T> result, Completion<T> reply) {
    later(() -> {
      if (shard != 0 && shard(shard).dropped) {
        reply.failed(new ConcordException(ErrorCode.KEYSPACE_NOT_FOUND));
      } else if (unreachable
          || (shard != 0 && shard == leaderless)
          || (faults && chance.nextInt(15) == 0)) {
        reply.failed(new ConcordException(ErrorCode.NO_LEADER));
      } else {
        var value = result.get();
        later(() -> reply.done(value));
      }
    });
  }

  private void later(Runnable task) {
    env.loop()
        .after(delay.plusMillis(chance.nextInt(faults && chance.nextInt(8) == 0 ? 200 : 5)), task);
  }

  @Override
  public void retain(ShardPositions durable, Completion<Boolean> reply) {
    retained = durable;
    retainedMillis = now();
    answer(0, () -> true, reply);
  }

  @Override
  public void release(Completion<Boolean> reply) {
    answer(0, () -> true, reply);
  }

  @Override
  public void catalog(Completion<ClusterCatalog> reply) {
    answer(
        0,
        () ->
            new ClusterCatalog(
                ID,
                version,
                1,
                live().stream()
                    .map(each -> each.keyspace)
                    .distinct()
                    .sorted()
                    .map(this::keyspace)
                    .toList(),
                identity()),
        reply);
  }

  SourceIdentity identity() {
    return new SourceIdentity(
        ids,
        List.of(),
        keyspaces - (int) live().stream().map(each -> each.keyspace).distinct().count(),
        List.of());
  }

  @Override
  public void contentHash(long id, long least, Completion<Optional<ContentHash>> reply) {
    answer(
        id, () -> Optional.of(new ContentHash(id, shard(id).position(), 1, 0, keysHash, 0)), reply);
  }

  /// Creates a keyspace, and returns its shard.
  long add() {
    create();
    return shards.lastKey();
  }

  void drop(long id) {
    shard(id).dropped = true;
    version++;
  }

  void forgetAll(long id) {
    shard(id).steps.clear();
  }

  private ClusterCatalog.Keyspace keyspace(int id) {
    var own =
        live().stream()
            .filter(each -> each.keyspace == id)
            .map(each -> new ClusterCatalog.Shard(each.id, Bytes.EMPTY, Bytes.EMPTY));
    return new ClusterCatalog.Keyspace(
        id, "k" + id, isTransactional(id), Bytes.EMPTY, own.toList());
  }

  @Override
  public void positions(List<Long> ids, Completion<ShardPositions> reply) {
    answer(
        0,
        () -> {
          var positions = new TreeMap<Long, Long>();
          ids.stream()
              .filter(id -> id != leaderless)
              .forEach(id -> positions.put(id, shard(id).position()));
          return new ShardPositions(positions);
        },
        reply);
  }

  @Override
  public void recentPositions(Completion<ShardPositions> reply) {
    if (stale != null) {
      reply.done(stale);
    } else {
      positions(live().stream().map(each -> each.id).toList(), reply);
    }
  }

  @Override
  public void records(long id, long after, Completion<JournalSource.Records> reply) {
    var lagging = reads.get(id);
    if (lagging != null) {
      later(() -> reply.done(lagging));
      return;
    }
    var shard = shard(id);
    answer(
        id,
        () -> {
          boolean lost = after < shard.trimmed;
          return new JournalSource.Records(
              shard.steps.stream().skip(after).limit(lost ? 0 : 5).map(Step::record).toList(),
              lost,
              shard.position());
        },
        reply);
  }

  @Override
  public void base(long id, Bytes cursor, Completion<JournalSource.BasePart> reply) {
    answer(
        id,
        () -> {
          boolean first = cursor.isEmpty();
          long position = first ? shard(id).position() : Long.parseLong(cursor.toUtf8());
          var decided =
              shard(id).records(position).stream()
                  .filter(each -> (each % 2 == 0) == first)
                  .map(each -> Bytes.of("" + each))
                  .toList();
          return new JournalSource.BasePart(
              new JournalItem.BasePiece(position, first ? 0 : 1, decided, Bytes.of(SECRET)),
              Bytes.of("" + position),
              first
                  ? null
                  : new JournalItem.BaseEnd(position, now(), position, 2, ShardPositions.NONE));
        },
        reply);
  }
}
