package io.concordkv.node.standby;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.wiring.Completion;
import io.concordkv.node.api.FanOut;
import io.concordkv.node.api.Reply;
import io.concordkv.node.copy.CallPayloads;
import io.concordkv.node.copy.ClusterJournals;
import io.concordkv.node.copy.ClusterLink;
import io.concordkv.node.copy.CopyContext;
import io.concordkv.node.journal.CopyErrors;
import io.concordkv.node.journal.DestinationShard;
import io.concordkv.node.journal.PairRole;
import io.concordkv.node.journal.PairState;
import io.concordkv.node.protocol.NodeComponent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Builds and drives a member's parts for the replication between primary and standby. The two
/// clusters are a pair.
public final class ClusterPair implements Standby, NodeComponent {
  /// A compaction between the two hashes of a shard makes them differ.
  private static final int HASH_ATTEMPTS = 5;

  private static final Duration HASH_PAUSE = Duration.ofMillis(500);
  private static final Duration SAMPLE_PAUSE = Duration.ofSeconds(1);

  private final ClusterJournals journals;
  private final CopyContext context;
  private final PeerWatch watch;
  private final CloneCheck clones;
  private final PairDriver driver;
  private final PairCommands commands;
  private final NewClusterHold hold;
  private final PairSetup setup;
  private final PairDiagnosis diagnosis;
  private final List<Consumer<String>> waitingObservers = new ArrayList<>();
  private final List<BiConsumer<PairRole, Long>> observers = new ArrayList<>();

  /// The state that the observers have last got.
  private PairState told;

  /// The last reported reason why the cluster waits, or empty.
  private String toldWaiting = "";

  /// The task that waits until the peers have been asked, or null.
  private @Nullable Runnable whenAsked;

  /// The leader's last status, or null if the local one applies.
  private @Nullable StandbyStatus ofLeader;

  /// Whether a request for that status, or the pause after it, is running.
  private boolean sampling;

  private boolean closed;

  /// Called on the loop.
  public ClusterPair(ClusterJournals journals) {
    this.journals = journals;
    context = journals.context();
    told = context.copies().pair();
    watch = new PeerWatch(context, this::sweep);
    clones = new CloneCheck(journals, watch);
    driver = new PairDriver(journals, watch, clones);
    hold = new NewClusterHold(context, watch, this::sweep);
    commands = new PairCommands(journals, watch, hold, clones);
    setup = new PairSetup(journals, watch, hold, commands);
    diagnosis = new PairDiagnosis(journals, watch, driver, clones);
  }

  /// This member's response to `MemberCall.PAIR_STATUS`. On the loop.
  public Bytes encodedStatus() {
    return CallPayloads.encode(localStatus()::write);
  }

  /// The error for calls that only a primary serves, or null if this member serves them. On the
  /// loop.
  public @Nullable ConcordException refusal() {
    var waiting = hold.reason();
    return waiting.isEmpty() ? watch.refusal() : PeerWatch.notPrimary(waiting);
  }

  /// Does the periodic work. On the loop.
  @Override
  public void sweep() {
    if (closed) {
      return;
    }
    boolean leads = context.shards().leadsCluster();
    hold.sweep(leads);
    setup.sweep();
    if (context.copies().isUsed()) {
      watch.sweep(leads);
      clones.sweep(leads);
      driver.sweep(leads);
      diagnosis.sweep(leads);
      sample(leads);
    }
    var pair = context.copies().pair();
    if (!pair.equals(told)) {
      // A member that restarts without a quorum must know its role and its fence.
      context.shards().cluster().flush();
      if (pair.role() != told.role() || pair.generation() != told.generation()) {
        diagnosis.roleChanged();
        ofLeader = null;
        observers.forEach(observer -> observer.accept(pair.role(), pair.generation()));
      }
      told = pair;
    }
    tellWaiting();
  }

  private void tellWaiting() {
    var waiting = hold.reason();
    if (!waiting.equals(toldWaiting)) {
      toldWaiting = waiting;
      waitingObservers.forEach(observer -> observer.accept(waiting));
    }
    // A primary that returns may have missed a failover.
    boolean unsure =
        told.role() == PairRole.PRIMARY && watch.answer() == null && watch.failure().isEmpty();
    if (whenAsked != null && hold.hasAsked() && !unsure) {
      context.env().loop().post(whenAsked);
      whenAsked = null;
    }
  }

  /// Only the leader knows the state of the copy.
  private void sample(boolean leads) {
    if (leads || told.role() == PairRole.ALONE) {
      ofLeader = null;
    } else if (!sampling) {
      sampling = true;
      commands.status(Completion.of(this::sampled, _ -> sampled(null)));
    }
  }

  private void sampled(@Nullable StandbyStatus status) {
    ofLeader = status;
    context.env().loop().after(SAMPLE_PAUSE, () -> sampling = false);
  }

  /// Stops the job. On the loop.
  @Override
  public void stop() {
    closed = true;
    driver.sweep(false);
  }

  @Override
  public void connect(SortedMap<String, ClusterLink> peers, String standbyOf, Runnable asked) {
    context
        .env()
        .loop()
        .post(() -> {
          watch.connect(peers);
          hold.connect(standbyOf);
          whenAsked = asked;
          sweep();
        });
  }

  @Override
  public void observeWaiting(Consumer<String> observer) {
    context
        .env()
        .loop()
        .post(() -> {
          waitingObservers.add(observer);
          observer.accept(toldWaiting);
        });
  }

  @Override
  public Optional<StandbyStatus> recentStatus() {
    return Optional.of(ofLeader == null ? localStatus() : ofLeader)
        .filter(status -> status.role() != PairRole.ALONE || status.isWaiting());
  }

  @Override
  public long founding() {
    return context.ids().founding();
  }

  @Override
  public List<String> warnings() {
    return diagnosis.warnings();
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

  private StandbyStatus localStatus() {
    var pair = context.copies().pair();
    var copy = pair.role().follows() ? driver.copy() : null;
    if (pair.role() == PairRole.ALONE) {
      var problem = setup.problem().isEmpty() ? hold.reason() : setup.problem();
      return new StandbyStatus(
          pair.role(), pair.generation(), hold.partner(), -1, 0, false, -1, problem, List.of());
    }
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
        diagnosis.lagMillis(),
        diagnosis.problem(),
        shards);
  }

  private String nameOf(DestinationShard shard) {
    var source = context.copies().keyspaces().get(shard.keyspace());
    return source == null ? context.map().nameOfShard(shard.local()) : source.name();
  }

  private <T> void start(Reply<T> reply, Consumer<Completion<T>> command) {
    context.env().loop().post(() -> context.latest(reply, () -> command.accept(reply)));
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
            // Without a pair, the local status is complete.
            done.done(localStatus());
          } else {
            commands.status(done);
          }
        });
  }

  @Override
  public void follow(
      String peer, Duration fenceAfter, Set<Consent> consents, Reply<StandbyStatus> reply) {
    change(reply, done -> setup.follow(peer, fenceAfter, consents, done));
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
  public void detach(Set<Consent> consents, Reply<StandbyStatus> reply) {
    change(reply, done -> commands.detach(consents, done));
  }

  @Override
  public void lost(int limit, Reply<Loss> reply) {
    start(
        reply,
        done -> {
          commands.requireRole(PairRole.FENCED);
          new LostRecords(journals, limit).read(new LostSettings(context, watch.link()), done);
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
          new StandbyBacklog(context, StandbyCopy.source(context, watch.link()))
              .await(done.after(_ -> compareAll(done)));
        });
  }

  private void compareAll(Completion<List<Comparison>> reply) {
    FanOut.<DestinationShard, Comparison>all(
        context.copies().liveShards(),
        (shard, each) -> compare(shard, HASH_ATTEMPTS, each),
        reply.after(found ->
            reply.done(
                found.values().stream()
                    .sorted(Comparator.comparingLong(Comparison::shard))
                    .toList())));
  }

  private void compare(DestinationShard shard, int attempts, Completion<Comparison> reply) {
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
            reply.after(own -> {
              if (own.revision() < shard.revision()) {
                failed.accept(
                    CopyErrors.of(
                        ErrorCode.COMPACTED,
                        "the standby has not applied all changes of "
                            + nameOf(shard)
                            + ". Try again"));
                return;
              }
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
                          failed));
            }));
  }
}
