package io.concordkv.node.standby;

import io.concordkv.backup.journal.Completion;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.api.MemberRules;
import io.concordkv.node.api.Reply;
import io.concordkv.node.copy.CallPayloads;
import io.concordkv.node.copy.ClusterJournals;
import io.concordkv.node.copy.ClusterLink;
import io.concordkv.node.copy.CopyContext;
import io.concordkv.node.copy.ParallelCalls;
import io.concordkv.node.journal.CopyErrors;
import io.concordkv.node.journal.PairRole;
import io.concordkv.node.journal.PairState;
import io.concordkv.node.journal.SinkShard;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Builds the parts of a member for its pair of clusters, and drives them.
public final class ClusterPair implements Standby {
  /// A compaction between the two hashes of a shard makes them differ.
  private static final int HASH_ATTEMPTS = 5;

  private static final Duration HASH_PAUSE = Duration.ofMillis(500);

  private final ClusterJournals journals;
  private final CopyContext context;
  private final PeerWatch watch;
  private final PairDriver driver;
  private final PairCommands commands;
  private final List<BiConsumer<PairRole, Long>> observers = new ArrayList<>();
  private PairState told;
  private boolean closed;

  /// Called on the loop.
  public ClusterPair(ClusterJournals journals) {
    this(journals, MemberRules.DEFAULT);
  }

  /// Called on the loop.
  public ClusterPair(ClusterJournals journals, MemberRules rules) {
    this.journals = journals;
    context = journals.context();
    told = context.copies().pair();
    watch = new PeerWatch(context, this::sweep);
    driver = new PairDriver(journals, watch);
    commands = new PairCommands(journals, watch, rules.strictDetach());
    journals.registerPairStatus(() -> CallPayloads.encode(localStatus()::write));
  }

  /// The error for calls that only a primary serves; null: this member serves them. On the loop.
  public @Nullable ConcordException refusal() {
    return watch.refusal();
  }

  /// Does the periodic work. On the loop.
  public void sweep() {
    if (closed) {
      return;
    }
    boolean leads = context.shards().leadsCluster();
    watch.sweep(leads);
    driver.sweep(leads);
    var pair = context.copies().pair();
    if (!pair.equals(told)) {
      // A member that restarts without a quorum must know its role and its fence.
      context.shards().cluster().flush();
      if (pair.role() != told.role() || pair.generation() != told.generation()) {
        observers.forEach(observer -> observer.accept(pair.role(), pair.generation()));
      }
      told = pair;
    }
  }

  /// Stops the job. On the loop.
  public void close() {
    closed = true;
    driver.sweep(false);
  }

  @Override
  public void connect(SortedMap<String, ClusterLink> peers) {
    context.env().loop().post(() -> watch.connect(peers));
  }

  @Override
  public void observeRole(BiConsumer<PairRole, Long> observer) {
    context
        .env()
        .loop()
        .post(() -> {
          observers.add(observer);
          observer.accept(told.role(), told.generation());
        });
  }

  @Override
  public long lagMillis() {
    var copy = driver.copy();
    return copy == null ? -1 : copy.lagMillis();
  }

  private StandbyStatus localStatus() {
    var pair = context.copies().pair();
    var copy = pair.role().follows() ? driver.copy() : null;
    var problem =
        Stream.of(
                watch.problem(),
                driver.problem(),
                journals.driver().problem(),
                copy == null ? "" : copy.problem())
            .filter(each -> !each.isEmpty() && pair.role() != PairRole.ALONE)
            .findFirst()
            .orElse("");
    var shards =
        context.copies().shards().values().stream()
            .filter(each -> !each.isDropped() && !pair.role().serves())
            .map(each ->
                new StandbyStatus.Shard(
                    nameOf(each),
                    each.local(),
                    each.revision(),
                    copy == null ? 0 : copy.missing(each)))
            .toList();
    return new StandbyStatus(
        pair.role(),
        pair.generation(),
        pair.peer(),
        watch.silentMillis(),
        pair.fenceMillis(),
        pair.complete(),
        copy == null ? -1 : copy.lagMillis(),
        problem,
        shards);
  }

  private String nameOf(SinkShard shard) {
    var source = context.copies().keyspaces().get(shard.keyspace());
    return source == null ? context.map().nameOfShard(shard.local()) : source.name();
  }

  private <T> void start(Reply<T> reply, Consumer<Completion<T>> command) {
    var completion = Completion.<T>of(reply::done, reply::failed);
    context.env().loop().post(() -> context.latest(completion, () -> command.accept(completion)));
  }

  private void change(Reply<StandbyStatus> reply, Consumer<Completion<Boolean>> command) {
    start(
        reply,
        done ->
            command.accept(
                done.after(_ ->
                    commands.status(Completion.of(done::done, _ -> done.done(localStatus()))))));
  }

  @Override
  public void status(Reply<StandbyStatus> reply) {
    start(
        reply,
        done -> {
          if (context.copies().pair().role() == PairRole.ALONE) {
            // The leader may run a release without pairs.
            done.done(localStatus());
          } else {
            commands.status(done);
          }
        });
  }

  @Override
  public void follow(
      String peer, Duration fenceAfter, boolean discard, Reply<StandbyStatus> reply) {
    change(reply, done -> commands.follow(peer, fenceAfter, discard, done));
  }

  @Override
  public void switchover(Reply<StandbyStatus> reply) {
    change(reply, commands::switchover);
  }

  @Override
  public void failover(boolean primaryIsStopped, boolean dryRun, Reply<StandbyStatus> reply) {
    change(reply, done -> commands.failover(primaryIsStopped, dryRun, done));
  }

  @Override
  public void detach(Reply<StandbyStatus> reply) {
    detach(false, reply);
  }

  @Override
  public void detach(boolean standbyIsStopped, Reply<StandbyStatus> reply) {
    change(reply, done -> commands.detach(standbyIsStopped, done));
  }

  @Override
  public void lost(int limit, Reply<Loss> reply) {
    start(
        reply,
        done -> {
          commands.requireRole(PairRole.FENCED);
          new LostRecords(journals, limit).read(done);
        });
  }

  @Override
  public void verify(Reply<List<Comparison>> reply) {
    start(
        reply,
        done -> {
          commands.requireRole(PairRole.STANDBY);
          if (!context.copies().pair().complete()) {
            throw PairCommands.refusal(
                "the first copy is not complete. Check `concord standby status`");
          }
          ParallelCalls.<SinkShard, Comparison>all(
              context.copies().liveShards(),
              (shard, each) -> compare(shard, HASH_ATTEMPTS, each),
              done.after(found ->
                  done.done(
                      found.values().stream()
                          .sorted(Comparator.comparingLong(Comparison::shard))
                          .toList())));
        });
  }

  private void compare(SinkShard shard, int attempts, Completion<Comparison> reply) {
    Consumer<ConcordException> failed =
        error -> {
          if (error.code() == ErrorCode.COMPACTED && attempts > 1) {
            context.env().loop().after(HASH_PAUSE, () -> compare(shard, attempts - 1, reply));
          } else {
            reply.failed(error);
          }
        };
    journals
        .shards()
        .hash(
            shard.local(),
            0,
            reply.after(own ->
                StandbyCopy.source(context, watch.link())
                    .hash(
                        shard.source(),
                        own.revision(),
                        Completion.of(
                            other -> {
                              if (other.compactRevision() == own.compactRevision()) {
                                reply.done(
                                    new Comparison(
                                        nameOf(shard),
                                        shard.local(),
                                        own.revision(),
                                        other.hash() == own.hash()));
                              } else {
                                failed.accept(
                                    CopyErrors.of(
                                        ErrorCode.COMPACTED,
                                        "the standby lacks the last compaction of "
                                            + nameOf(shard)
                                            + ". Try again"));
                              }
                            },
                            failed))));
  }
}
