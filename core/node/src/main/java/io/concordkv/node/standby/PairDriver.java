package io.concordkv.node.standby;

import io.concordkv.base.ConcordException;
import io.concordkv.base.wiring.Completion;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMapDraft;
import io.concordkv.node.cluster.ShardMapUpdate.Row;
import io.concordkv.node.command.HistoryChange;
import io.concordkv.node.command.JournalCommand;
import io.concordkv.node.command.ShardRole;
import io.concordkv.node.copy.ClusterCall;
import io.concordkv.node.copy.ClusterJournals;
import io.concordkv.node.copy.CopyContext;
import io.concordkv.node.copy.JournalStatus;
import io.concordkv.node.journal.ClusterCopies;
import io.concordkv.node.journal.DestinationState;
import io.concordkv.node.journal.PairRole;
import io.concordkv.node.journal.PairState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Changes the role of this cluster, on the leader of the default shard. Each cluster acts on its
/// own stored state and on the state that it reads from the other one.
///
/// A switchover has these steps:
/// 1. The standby stores `SWITCHING` with a new attempt.
/// 2. The primary sees that, stores `DRAINING`, and lets its shards end their transactions. If one
///    is a shadow of etcd, it stores `REOPENING`: the copy of a shadow would be open.
/// 3. It stores `SEALED`, and compares its final positions with the cut of the standby.
/// 4. It stores `STANDBY` with the next generation. This is the commit point. Until then, a timeout
///    stores `REOPENING` instead.
/// 5. The standby sees the generation, and promotes its copy without a bump.
final class PairDriver {
  /// The longest pause of a primary in a switchover.
  private static final Duration SWITCH_PATIENCE = Duration.ofSeconds(10);

  /// A standby then withdraws its request, so that a primary that returns later ignores it.
  private static final Duration REQUEST_PATIENCE = Duration.ofSeconds(25);

  /// The clocks of two members may differ in speed by this part.
  private static final int DRIFT_DIVISOR = 10;

  private final ClusterJournals journals;
  private final CopyContext context;
  private final ClusterCopies copies;
  private final PeerWatch watch;
  private final CloneCheck clones;

  /// The standby's copy job, or null while this cluster follows no primary.
  private @Nullable StandbyCopy copy;

  /// The stored state at the last sweep.
  private PairState seen = PairState.NONE;

  /// The time since which the cluster is in that state.
  private long sinceNanos;

  /// The version of the shard map whose shards were all sealed in this state, or -1 if none was.
  private long sealedMapVersion = -1;

  /// The reason why the last step could not proceed, or empty.
  private String problem = "";

  /// The running step, or null.
  private @Nullable Step running;

  PairDriver(ClusterJournals journals, PeerWatch watch, CloneCheck clones) {
    this.journals = journals;
    this.watch = watch;
    this.clones = clones;
    context = journals.context();
    copies = context.copies();
  }

  /// The job, if this member runs it.
  @Nullable StandbyCopy copy() {
    return copy;
  }

  String problem() {
    return problem;
  }

  void sweep(boolean leads) {
    var pair = copies.pair();
    if (!pair.equals(seen)) {
      if (!seen.as(PairRole.SEALED).equals(pair)) {
        sinceNanos = context.env().clock().nanos();
      }
      seen = pair;
      sealedMapVersion = -1;
      running = null;
    }
    // The primary cannot tell this cluster from a later standby with the same cluster id.
    var answer = watch.answer();
    boolean replaced = answer != null && !answer.notes().admits(context.ids().founding());
    boolean follows = leads && pair.role().follows() && !replaced && !clones.isClone();
    if (copy != null && (!follows || copy.isOutdated())) {
      copy.stop();
      copy = null;
    }
    if (follows && copy == null) {
      copy = new StandbyCopy(journals, watch.link());
    }
    if (copy != null) {
      copy.notePrimary(clones.peerIncarnation());
    }
    if (leads && running == null) {
      running = new Step(pair);
      running.run();
    }
  }

  private boolean isOlderThan(Duration age) {
    return context.env().clock().nanos() - sinceNanos >= age.toNanos();
  }

  /// The reason why this primary cannot hand over now, or null if there is none.
  static @Nullable String obstacle(CopyContext context) {
    var map = context.map();
    if (context.copies().destination().phase() != DestinationState.Phase.IDLE) {
      return "a restore is in progress";
    } else if (map.keyspaces().stream().anyMatch(KeyspaceDescriptor::closing)) {
      return "a keyspace is being dropped";
    }
    return !map.reserved().isEmpty() ? "a shard is being split" : null;
  }

  /// One attempt at the work of a role. It ends with true if the next one should follow at once.
  private final class Step implements Completion<Boolean> {
    private final PairState pair;
    private final long stamp = context.stamp();
    private final @Nullable PairState peer = watch.peer();

    Step(PairState pair) {
      this.pair = pair;
    }

    void run() {
      var partner = watch.partner();
      var notes = partner == null ? List.<Row>of() : partner.notesFor(context);
      if (!notes.isEmpty() && partner != null && partner.ids().isKnown()) {
        context.update(() -> watch.isPeer(partner) ? notes : List.of(), this);
      } else if (partner != null && mayAdopt(partner)) {
        context
            .shards()
            .submit(
                new HistoryChange.Adopt(partner.ids()),
                () -> context.env().loop().post(() -> done(true)),
                this::failed);
      } else {
        act();
      }
    }

    /// A standby takes over the ids of the histories once it has their content, and before step 5.
    private boolean mayAdopt(PeerFacts primary) {
      var own = context.ids();
      if (copy == null || !own.isKnown() || !primary.ids().isKnown()) {
        return false;
      }
      if (own.equals(own.withHistoriesOf(primary.ids())) || primary.copy().restoring()) {
        copy.forgetIds();
        return false;
      }
      return primary.pair().role().follows()
          ? primary.pair().generation() > pair.generation()
          : copy.hasContentOf(primary.ids());
    }

    private void act() {
      switch (pair.role()) {
        case ALONE -> watchFormerStandby();
        case PRIMARY -> asPrimary(this::lead);
        case DRAINING -> inSwitchover(this::drain);
        case SEALED -> inSwitchover(this::handOver);
        case REOPENING ->
            asPrimary(() -> setRoles(ShardRole.PRIMARY, _ -> store(pair.as(PairRole.PRIMARY))));
        case STANDBY, SWITCHING -> follow();
        case PROMOTING ->
            whenPromoted(pair.as(PairRole.PRIMARY).withFence(pair.wantedFenceMillis(), 0));
        case DETACHING ->
            whenPromoted(PairState.of(PairRole.ALONE, 0, pair.generation(), "", 0, 0));
        case FENCED -> seal();
      }
    }

    /// The standby of a detached primary can fail over as long as it follows.
    private void watchFormerStandby() {
      var answer = watch.answer();
      if (pair.id() == 0 || pair.peer().isEmpty() || answer == null) {
        done(false);
      } else if (watch.isSuperseded()) {
        store(
            pair.as(PairRole.FENCED)
                .withPeer(pair.peer(), answer.clusterId())
                .withCut(answer.pair().cut()));
      } else if (peer == null || !peer.role().follows()) {
        store(pair.withPeer("", 0).withFence(0, 0));
      } else if (peer.fenceMillis() == 0 && pair.wantedFenceMillis() > 0) {
        store(pair.withFence(0, 0));
      } else {
        done(false);
      }
    }

    private void asPrimary(Runnable work) {
      if (peer != null && watch.isSuperseded()) {
        context.env().reached("standby/fenced");
        store(pair.as(PairRole.FENCED).withCut(peer.cut()));
      } else {
        work.run();
      }
    }

    private void inSwitchover(Runnable work) {
      asPrimary(
          isOlderThan(SWITCH_PATIENCE) || obstacle(context) != null
              ? () -> store(pair.as(PairRole.REOPENING))
              : work);
    }

    private void lead() {
      if (peer == null || !peer.role().follows() || peer.generation() != pair.generation()) {
        done(false);
      } else if (peer.wantedFenceMillis() != pair.fenceMillis()
          && isOlderThan(Duration.ofSeconds(2))) {
        // By then, all members have had the time to get a lease.
        store(pair.withFence(peer.wantedFenceMillis(), peer.wantedFenceMillis()));
      } else if (peer.role() == PairRole.SWITCHING && peer.attempt() > pair.attempt()) {
        store(
            pair.as(
                obstacle(context) == null ? PairRole.DRAINING : PairRole.PRIMARY, peer.attempt()));
      } else {
        done(false);
      }
    }

    /// The change of the map fails all changes of keyspaces that are under way.
    private void drain() {
      context.changeMap(
          ShardMapDraft::touch,
          after(_ ->
              setRoles(
                  ShardRole.DRAINING,
                  shards -> {
                    if (shards.values().stream().anyMatch(JournalStatus::shadow)) {
                      store(pair.as(PairRole.REOPENING));
                    } else if (shards.values().stream().allMatch(JournalStatus::isDrained)) {
                      store(pair.as(PairRole.SEALED));
                    } else {
                      done(false);
                    }
                  })));
    }

    private void handOver() {
      setRoles(
          ShardRole.SEALED,
          shards ->
              watch
                  .link()
                  .call(
                      ClusterCall.CUT,
                      _ -> {},
                      StandbyCut::read,
                      after(cut -> {
                        boolean asks =
                            cut.clusterId() == pair.peerCluster()
                                && cut.pair().id() == pair.id()
                                && cut.pair().role() == PairRole.SWITCHING;
                        if (asks && cut.matches(context.map(), shards)) {
                          var rows =
                              new ArrayList<>(
                                  cut.shards().stream().map(ClusterCopies::row).toList());
                          rows.add(ClusterCopies.row(copies.destination().begin(null)));
                          rows.add(ClusterCopies.deletion(StandbyCopy.READER.name()));
                          store(pair.nextGeneration(PairRole.STANDBY), rows);
                        } else {
                          done(false);
                        }
                      })));
    }

    private void follow() {
      boolean current = peer != null && peer.generation() == pair.generation();
      long fence = peer == null || !current ? pair.fenceMillis() : lastingFence(peer);
      if (peer != null && peer.generation() > pair.generation() && watch.partner() != null) {
        takeOver(peer);
      } else if (pair.role() == PairRole.SWITCHING
          && (isRefused() || isOlderThan(REQUEST_PATIENCE))) {
        store(pair.as(PairRole.STANDBY));
      } else if (fence != pair.fenceMillis()) {
        store(pair.withFence(pair.wantedFenceMillis(), fence));
      } else if (!pair.complete() && copy != null && copy.lagMillis() >= 0) {
        store(pair.completed());
      } else {
        done(false);
      }
    }

    /// The primary may lift a fence of an earlier standby at any time.
    private long lastingFence(PairState primary) {
      return watch.partner() != null && primary.fenceMillis() == pair.wantedFenceMillis()
          ? primary.fenceMillis()
          : 0;
    }

    private boolean isRefused() {
      return peer != null
          && peer.generation() == pair.generation()
          && peer.role().serves()
          && peer.attempt() >= pair.attempt();
    }

    /// The primary has handed over. It may have taken the role back by a failover since.
    private void takeOver(PairState other) {
      if (other.role().follows()) {
        store(
            pair.nextGeneration(PairRole.PROMOTING),
            List.of(
                ClusterCopies.row(copies.destination().settle(0)),
                ClusterCopies.row(StandbyCopy.READER)));
      } else {
        store(pair.nextGeneration(PairRole.STANDBY).inGeneration(other.generation()));
      }
    }

    private void whenPromoted(PairState next) {
      var fence = Duration.ofMillis(pair.fenceMillis());
      if (copies.destination().phase() == DestinationState.Phase.IDLE
          && isOlderThan(fence.plus(fence.dividedBy(DRIFT_DIVISOR)))) {
        store(next);
      } else {
        done(false);
      }
    }

    private void seal() {
      long version = context.map().version();
      if (version == sealedMapVersion
          || copies.destination().phase() != DestinationState.Phase.IDLE) {
        done(false);
      } else {
        setRoles(
            ShardRole.SEALED,
            _ -> {
              sealedMapVersion = version;
              done(false);
            });
      }
    }

    private void setRoles(ShardRole role, Consumer<Map<Long, JournalStatus>> then) {
      if (!copies.pair().equals(pair)) {
        // The map may have shards that no later role will reach.
        done(false);
        return;
      }
      var ids = context.map().shards().stream().map(ShardDescriptor::id).toList();
      journals.shards().submit(ids, JournalCommand.SetRole.withoutBump(role, stamp), after(then));
    }

    private void store(PairState next) {
      store(next, List.of());
    }

    private void store(PairState next, List<Row> others) {
      context.env().reached("standby/step");
      context.update(
          () -> {
            boolean restores =
                next.role() == PairRole.DRAINING && copies.destination().isRestoring();
            return copies.pair().equals(pair) && !restores
                ? Stream.concat(others.stream(), Stream.of(ClusterCopies.row(next))).toList()
                : List.of();
          },
          this);
    }

    @Override
    public void done(Boolean continues) {
      end("");
      if (continues) {
        journals.driver().sweep();
        sweep(context.shards().leadsCluster());
      }
    }

    @Override
    public void failed(ConcordException error) {
      end(String.valueOf(error.getMessage()));
    }

    private void end(String why) {
      if (equals(running)) {
        running = null;
        problem = why;
      }
    }
  }
}
