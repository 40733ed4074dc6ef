package io.concordkv.node.copy;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.env.Workers;
import io.concordkv.base.wiring.Completion;
import io.concordkv.node.api.FanOut;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardMapUpdate.Row;
import io.concordkv.node.command.JournalCommand;
import io.concordkv.node.command.TransactionCodec;
import io.concordkv.node.journal.ClusterCopies;
import io.concordkv.node.journal.CopyErrors;
import io.concordkv.node.journal.DestinationShard;
import io.concordkv.node.journal.DestinationState;
import io.concordkv.node.journal.DestinationState.Phase;
import io.concordkv.node.journal.JournalRecords;
import io.concordkv.node.journal.PairRole;
import io.concordkv.node.journal.RestorePreview;
import io.concordkv.node.journal.TrialItems;
import io.concordkv.txn.TransactionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Serves the calls of a [ClusterDestination], each behind a linearizable read of the default
/// shard.
final class DestinationCalls {
  /// Staged items and their rows exist at the same time.
  private static final int DISK_COPIES = 2;

  private final CopyContext context;
  private final ClusterCopies copies;
  private final ShardCalls shards;
  private final CopiedKeyspaces keyspaces;
  private final RestoreProtection protection;
  private final TrialCopy trial;
  private final DestinationDriver driver;

  DestinationCalls(
      CopyContext context,
      ShardCalls shards,
      CopiedKeyspaces keyspaces,
      RestoreProtection protection,
      DestinationDriver driver) {
    this.context = context;
    this.shards = shards;
    this.keyspaces = keyspaces;
    this.protection = protection;
    trial = new TrialCopy(context);
    this.driver = driver;
    copies = context.copies();
  }

  void register(Map<ClusterCall, ClusterJournals.Handler> handlers) {
    handlers.put(ClusterCall.PREVIEW, this::preview);
    handlers.put(ClusterCall.OPEN, this::open);
    handlers.put(ClusterCall.ADOPT, this::adopt);
    handlers.put(ClusterCall.STAGE, this::stage);
    handlers.put(ClusterCall.STAGE_PART, new DividedStage(context.env(), this::stage));
    handlers.put(ClusterCall.COMMIT, this::commit);
    handlers.put(ClusterCall.PROMOTE, this::promote);
    handlers.put(ClusterCall.CANCEL, (_, reply) -> () -> cancel(reply));
  }

  static ConcordException refusal(String reason) {
    return CopyErrors.of(ErrorCode.RESTORE_REFUSED, reason);
  }

  private void require(long job) {
    if (copies.destination().phase() != Phase.COPYING || copies.destination().job() != job) {
      throw new ConcordException(ErrorCode.COPY_OUTDATED);
    }
  }

  private Runnable preview(ByteReader in, Completion<Bytes> reply) {
    var question = RestorePreview.read(in);
    return () ->
        protection.preview(question, CallPayloads.encoding((who, out) -> out.text(who), reply));
  }

  private Runnable open(ByteReader in, Completion<Bytes> reply) {
    var plan = DestinationState.readPlan(in);
    var env = context.env();
    Runnable open =
        () ->
            env.workers()
                .run(
                    Workers.Lane.READ,
                    env.files()::usableSpace,
                    env.loop(),
                    free -> open(plan, free, reply));
    if (plan == null) {
      return open;
    }
    // A new cluster is about to store the ids that the trial and the protection need.
    return () -> context.whenIdsKnown(ClusterCall.OPEN.timeout(), reply, open);
  }

  private void open(
      RestoreDestination.@Nullable Plan plan, long freeBytes, Completion<Bytes> reply) {
    var answer = new ByteWriter();
    context.update(
        () -> {
          var next = continued(plan, freeBytes).withJob(context.stamp() + 1);
          answer.clear();
          answer
              .varint(next.job())
              .list(List.copyOf(copies.shards().values()), (out, each) -> each.write(out));
          if (plan == null) {
            copies.shards().values().forEach(each -> answer.varint(each.newestMillis()));
          }
          return List.of(ClusterCopies.row(next));
        },
        reply.after(_ -> reply.done(answer.finish())));
  }

  private DestinationState continued(RestoreDestination.@Nullable Plan plan, long freeBytes) {
    var destination = copies.destination();
    var waiting = context.shards().cluster().clusterRefusal();
    if (destination.phase() == Phase.COPYING && Objects.equals(plan, destination.plan())) {
      return destination;
    } else if (plan == null) {
      throw new ConcordException(ErrorCode.COPY_OUTDATED);
    } else if (copies.pair().role() != PairRole.ALONE && copies.pair().role() != PairRole.PRIMARY) {
      throw refusal("this cluster is not the primary. Restore into " + copies.pair().peer());
    } else if (copies.pair().role() == PairRole.ALONE && waiting != null) {
      // With data, a new cluster would no longer wait for its peer.
      throw refusal(String.valueOf(waiting.getMessage()));
    } else if (destination.phase() == Phase.COPYING) {
      throw refusal("another restore is in progress: " + copies.describeRestore());
    } else if (destination.phase() != Phase.IDLE) {
      throw refusal(
          "the cluster is still completing an earlier restore. Check `concord backup status`");
    } else if (plan.scope() == RestoreDestination.Scope.EMPTY_CLUSTER && !context.isEmpty()) {
      throw refusal(
          "the cluster is not empty. Use a new one, or restore one keyspace with --as or --replace");
    }
    // Members beyond the usual three copies share the data.
    long share = plan.sizeBytes() / Math.max(3, context.shards().cluster().members().size()) * 3;
    if (share > freeBytes / DISK_COPIES) {
      throw refusal(
          "a member has %d bytes of free disk, and needs %d. Enlarge the disk"
              .formatted(freeBytes, DISK_COPIES * share));
    }
    return destination.begin(plan);
  }

  private Runnable adopt(ByteReader in, Completion<Bytes> reply) {
    long job = in.varint();
    var gone = in.list(ByteReader::varint);
    var catalog = ClusterCatalog.read(in);
    var failing =
        Completion.<Bytes>of(
            reply::done,
            error -> {
              if (error.code() == ErrorCode.RESTORE_REFUSED) {
                abandon(job, error, reply);
              } else {
                reply.failed(error);
              }
            });
    Supplier<List<Row>> rows =
        () -> {
          require(job);
          return keyspaces.links(catalog, gone);
        };
    return () ->
        context.changeMap(
            draft -> {
              require(job);
              keyspaces.adopt(draft, catalog, gone);
            },
            failing.after(_ ->
                context.update(
                    rows, reply.after(_ -> protection.check(CallPayloads.empty(failing))))));
  }

  /// Ends a restore that can never succeed, so that it does not block the next one.
  private void abandon(long job, ConcordException why, Completion<Bytes> reply) {
    if (copies.destination().job() == job) {
      cancel(Completion.of(_ -> reply.failed(why), _ -> reply.failed(why)));
    } else {
      reply.failed(why);
    }
  }

  private Runnable stage(ByteReader in, Completion<Bytes> reply) {
    long job = in.varint();
    long source = in.varint();
    long first = in.varint();
    var items = in.list(JournalItem::read);
    items.forEach(JournalRecords::check);
    return () -> {
      require(job);
      var shard = copies.shards().get(source);
      if (shard == null || shard.isDropped() || first < 0) {
        throw CopyErrors.of(ErrorCode.BAD_JOURNAL_CALL, "no catalog has the shard " + source);
      }
      var plan = copies.destination().plan();
      boolean standby = shard.local() != ShardMap.DEFAULT_SHARD || plan == null;
      var tried = trial.substitute(shard).local();
      boolean shortens = tried != shard.local() && plan != null && plan.hasShortTrial();
      if (shortens && items.stream().anyMatch(TrialItems::comparesValues)) {
        abandon(
            job,
            refusal(
                "the backup has changes that the restore did not plan for. Nothing was replaced. Repeat the command"),
            reply);
        return;
      }
      var triedItems = shortens ? items.stream().map(TrialItems::shorten).toList() : items;
      FanOut.<Long, JournalStatus>all(
          Stream.of(shard.local(), tried).distinct().toList(),
          (id, each) ->
              shards.submit(
                  id,
                  id == shard.local()
                      ? new JournalCommand.Stage(job, standby, first, items)
                      : new JournalCommand.Stage(job, true, first, triedItems),
                  each),
          reply.after(_ -> {
            context.env().reached("backup/staged");
            reply.done(Bytes.EMPTY);
          }));
    };
  }

  private Runnable commit(ByteReader in, Completion<Bytes> reply) {
    long job = in.varint();
    var moved = new ArrayList<>(in.list(DestinationShard::read));
    if (in.remaining() > 0) {
      moved.replaceAll(each -> each.withNewest(in.varint()));
    }
    return () ->
        context.update(
            () -> committed(job, moved),
            reply.after(_ -> {
              driver.sweep();
              reply.done(Bytes.EMPTY);
            }));
  }

  private List<Row> committed(long job, List<DestinationShard> moved) {
    require(job);
    var rows = new ArrayList<Row>();
    var next = new TreeMap<>(copies.shards());
    for (var each : moved) {
      var known = next.getOrDefault(each.source(), DestinationShard.of(each.source(), 0, 0));
      if (each.position() > known.position() && (known.local() != 0 || each.isDropped())) {
        var shard =
            known
                .at(each.items(), each.position(), each.revision())
                .withNewest(context.ids().isKnown() ? each.newestMillis() : 0);
        next.put(shard.source(), shard);
        rows.add(ClusterCopies.row(shard));
      }
    }
    var ended = new TreeMap<>(copies.keyspaces());
    next.values().stream()
        .filter(each -> !each.isDropped())
        .forEach(each -> ended.remove(each.keyspace()));
    ended.values().forEach(each -> rows.add(ClusterCopies.deletion(ClusterCopies.row(each))));
    return rows;
  }

  /// The call stays open to the end: a restore may replace the user who has sent it.
  private Runnable promote(ByteReader in, Completion<Bytes> reply) {
    long job = in.varint();
    var committed = in.list(TransactionCodec::readId);
    Runnable answer =
        () -> {
          if (copies.destination().job() != job) {
            throw new ConcordException(ErrorCode.COPY_OUTDATED);
          } else if (!copies.destination().failure().isEmpty()) {
            throw refusal(copies.destination().failure());
          }
          // Only a plan with an operator's request gets notes.
          reply.done(
              copies.destination().request() == null
                  ? Bytes.EMPTY
                  : new ByteWriter().list(copies.decision().notes(), ByteWriter::text).finish());
        };
    return () ->
        context.update(
            () -> promoted(job, committed),
            reply.after(_ -> whenEnded(ClusterCall.PROMOTE, reply, answer)));
  }

  private List<Row> promoted(long job, List<TransactionId> committed) {
    var destination = copies.destination();
    if (destination.job() != job || destination.plan() == null) {
      throw new ConcordException(ErrorCode.COPY_OUTDATED);
    } else if (destination.phase() != Phase.COPYING) {
      return List.of();
    }
    var incomplete = keyspaces.incomplete();
    return List.of(
        ClusterCopies.row(
            incomplete.isEmpty()
                ? destination.drain(committed)
                : destination.cancel(
                    "the backup lacks shards of " + String.join(", ", incomplete))));
  }

  private void cancel(Completion<Bytes> reply) {
    context.update(
        () -> {
          var destination = copies.destination();
          if (!destination.isRestoring()) {
            return List.of();
          } else if (destination.phase() == Phase.SETTLING
              || destination.phase() == Phase.OPENING) {
            throw refusal("it is too late to cancel: the cluster is completing the restore");
          }
          return List.of(ClusterCopies.row(destination.cancel("it was cancelled")));
        },
        reply.after(found ->
            whenEnded(
                ClusterCall.CANCEL,
                reply,
                () -> reply.done(new ByteWriter().flag(found).finish()))));
  }

  private void whenEnded(ClusterCall call, Completion<?> reply, Runnable then) {
    long task = copies.destination().task();
    driver.sweep();
    context.when(
        () -> copies.destination().task() != task || !copies.destination().isRestoring(),
        call.timeout(),
        reply,
        then);
  }
}
