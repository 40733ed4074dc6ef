package io.concordkv.node.copy;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.env.Env;
import io.concordkv.base.wiring.Completion;
import io.concordkv.node.journal.DestinationShard;
import io.concordkv.node.journal.DestinationState;
import io.concordkv.node.journal.RestorePreview;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A cluster as the destination of a restore or of a standby's job. It numbers the items of each
/// shard, so it can repeat a call whose outcome is unknown.
public final class ClusterDestination implements RestoreDestination {
  private static final int CALL_BYTES = 448 << 10;
  private static final int CALL_KEYSPACES = 64;
  private static final Duration PAUSE = Duration.ofMillis(250);
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  /// The job of a standby then reports the failure, and begins again.
  private static final Duration STANDBY_PATIENCE = Duration.ofSeconds(15);

  private final Env env;
  private final ClusterLink link;
  private final @Nullable Plan plan;

  /// The job at the cluster, with the progress of each shard. Each opening replaces it.
  private Session session = new Session(0);

  /// The cluster's notes about the promotion.
  private List<String> notes = List.of();

  /// The knowledge of one job, from [#open] on.
  private static final class Session {
    final long job;
    final TreeMap<Long, Long> newestMillis = new TreeMap<>();
    final TreeMap<Long, Progress> shards = new TreeMap<>();
    final TreeMap<Integer, ClusterCatalog.Keyspace> announced = new TreeMap<>();

    /// The shards that earlier jobs have announced and never committed.
    final TreeSet<Long> unfinished = new TreeSet<>();

    Session(long job) {
      this.job = job;
    }

    Progress of(long shard) {
      return shards.computeIfAbsent(shard, _ -> new Progress(DestinationShard.of(shard, 0, 0)));
    }
  }

  private static final class Progress {
    /// The state of the shard at the last commit.
    DestinationShard committed;

    /// The number of items sent so far, including the committed ones.
    long items;

    /// The ends of the uncommitted bases and runs of records, by position.
    final TreeMap<Long, DestinationShard> ends = new TreeMap<>();

    Progress(DestinationShard committed) {
      this.committed = committed;
      items = committed.items();
    }

    void add(List<JournalItem> run) {
      JournalItem before = null;
      for (var item : run) {
        items++;
        if (item instanceof JournalItem.Change change) {
          if (before instanceof JournalItem.Change) {
            ends.remove(before.position());
          }
          ends.put(item.position(), committed.at(items, item.position(), change.revision()));
        } else if (item instanceof JournalItem.BaseEnd end) {
          ends.put(item.position(), committed.at(items, item.position(), end.revision()));
        }
        before = item;
      }
    }

    /// Within a run, the revision is that before the run.
    DestinationShard commit(long position) {
      if (position == ShardPositions.DROPPED) {
        committed = committed.at(0, position, 0);
      } else {
        var end =
            Objects.requireNonNull(ends.ceilingEntry(position), "a cut has appended items")
                .getValue();
        var known = ends.floorEntry(position);
        long revision = (known == null ? committed : known.getValue()).revision();
        committed = end.at(end.items() - (end.position() - position), position, revision);
      }
      ends.headMap(position, true).clear();
      return committed;
    }
  }

  /// @param plan null if the destination is a standby, or if the caller only previews or cancels
  public ClusterDestination(Env env, ClusterLink link, @Nullable Plan plan) {
    this.env = env;
    this.link = plan == null ? link : DividedStage.dividing(link);
    this.plan = plan;
  }

  @Override
  public void open(Completion<ShardPositions> reply) {
    call(ClusterCall.OPEN, out -> DestinationState.writePlan(out, plan), this::opened, reply);
  }

  private ShardPositions opened(ByteReader in) {
    session = new Session(in.varint());
    var shards = in.list(DestinationShard::read);
    for (var shard : shards) {
      session.shards.put(shard.source(), new Progress(shard));
      if (plan == null) {
        session.newestMillis.put(shard.source(), in.varint());
      }
      if (shard.position() == ShardPositions.ABSENT) {
        session.unfinished.add(shard.source());
      }
    }
    return DestinationShard.cut(shards);
  }

  @Override
  public void catalog(ClusterCatalog catalog, Completion<Boolean> reply) {
    var changed =
        catalog.keyspaces().stream()
            .filter(each -> !each.equals(session.announced.get(each.id())))
            .toList();
    session.announced.clear();
    catalog.keyspaces().forEach(each -> session.announced.put(each.id(), each));
    catalog.shardIds().forEach(session.unfinished::remove);
    var gone = List.copyOf(session.unfinished);
    session.unfinished.clear();
    adopt(session.job, catalog.withKeyspaces(changed), gone, reply);
  }

  private void adopt(long job, ClusterCatalog catalog, List<Long> gone, Completion<Boolean> reply) {
    var all = catalog.keyspaces();
    int count =
        Math.min(
            env.limit("copy/keyspaces", CALL_KEYSPACES, 2),
            fitting(all, each -> each.settings().length() + 256 * each.shards().size()));
    call(
        ClusterCall.ADOPT,
        out ->
            catalog
                .withKeyspaces(all.subList(0, count))
                .write(out.varint(job).list(gone, ByteWriter::varint)),
        _ -> true,
        count == all.size()
            ? reply
            : reply.after(_ ->
                adopt(
                    job, catalog.withKeyspaces(all.subList(count, all.size())), List.of(), reply)));
  }

  /// The number of first items that share a call.
  private static <T> int fitting(List<T> items, Function<T, Integer> sizeBytes) {
    long bytes = 0;
    for (int i = 0; i < items.size(); i++) {
      bytes += sizeBytes.apply(items.get(i));
      if (i > 0 && bytes > CALL_BYTES) {
        return i;
      }
    }
    return items.size();
  }

  @Override
  public void append(long shard, List<JournalItem> items, Completion<Boolean> reply) {
    var staged = items.stream().filter(item -> !(item instanceof JournalItem.Drop)).toList();
    var progress = session.of(shard);
    long first = progress.items;
    progress.add(staged);
    stage(session.job, shard, first, staged, reply);
  }

  private void stage(
      long job, long shard, long first, List<JournalItem> items, Completion<Boolean> reply) {
    int count = fitting(items, JournalItem::sizeBytes);
    if (count == 0) {
      env.loop().post(() -> reply.done(true));
      return;
    }
    call(
        ClusterCall.STAGE,
        out ->
            out.varint(job)
                .varint(shard)
                .varint(first)
                .list(items.subList(0, count), (w, item) -> item.write(w)),
        _ -> true,
        reply.after(
            _ -> stage(job, shard, first + count, items.subList(count, items.size()), reply)));
  }

  @Override
  public ShardPositions newestMillis() {
    return new ShardPositions(session.newestMillis);
  }

  @Override
  public void commit(ShardPositions cut, Completion<Boolean> reply) {
    commit(cut, ShardPositions.NONE, reply);
  }

  @Override
  public void commit(ShardPositions cut, ShardPositions newestMillis, Completion<Boolean> reply) {
    var moved = new ArrayList<DestinationShard>();
    cut.byShard()
        .forEach((shard, position) -> {
          if (position > session.of(shard).committed.position()) {
            moved.add(session.of(shard).commit(position));
          }
        });
    call(
        ClusterCall.COMMIT,
        out -> {
          out.varint(session.job).list(moved, (w, each) -> each.write(w));
          if (plan == null) {
            moved.forEach(
                each -> out.varint(newestMillis.byShard().getOrDefault(each.source(), 0L)));
          }
        },
        _ -> true,
        reply);
  }

  @Override
  public void promote(List<Bytes> committed, Completion<Boolean> reply) {
    call(
        ClusterCall.PROMOTE,
        out -> out.varint(session.job).list(committed, ByteWriter::raw),
        in -> {
          notes = in.remaining() == 0 ? List.of() : in.list(ByteReader::text);
          return true;
        },
        reply);
  }

  /// Replies who would have access to a restored keyspace, or fails as the restore would.
  public void preview(RestorePreview question, Completion<String> reply) {
    call(ClusterCall.PREVIEW, question::write, ByteReader::text, reply);
  }

  /// Sentences for the operator about the protection of the keyspaces, after [#promote].
  public List<String> notes() {
    return notes;
  }

  @Override
  public void cancel(Completion<Boolean> reply) {
    call(ClusterCall.CANCEL, _ -> {}, ByteReader::flag, reply);
  }

  private <T> void call(
      ClusterCall call,
      Consumer<ByteWriter> request,
      Function<ByteReader, T> answer,
      Completion<T> reply) {
    send(call, CallPayloads.encode(request), null, CallPayloads.decoding(answer, reply));
  }

  /// @param failedNanos the time of the first failure, or null if no attempt has failed
  private void send(
      ClusterCall call, Bytes request, @Nullable Long failedNanos, Completion<Bytes> reply) {
    link.send(
        call,
        request,
        Completion.of(
            reply::done,
            error -> {
              long now = env.clock().nanos();
              long since = failedNanos == null ? now : failedNanos;
              if (mayRepeat(call, error.code())
                  && now - since < (plan == null ? STANDBY_PATIENCE : PATIENCE).toNanos()) {
                env.loop().after(PAUSE, () -> send(call, request, since, reply));
              } else {
                reply.failed(error);
              }
            }));
  }

  private boolean mayRepeat(ClusterCall call, ErrorCode code) {
    // The member of a standby's job may no longer lead, and must not end the job of its successor.
    if (plan == null && (call == ClusterCall.OPEN || code == ErrorCode.STOPPED)) {
      return false;
    }
    return code.kind() == ErrorCode.Kind.UNAVAILABLE || code == ErrorCode.TOO_MANY_REQUESTS;
  }
}
