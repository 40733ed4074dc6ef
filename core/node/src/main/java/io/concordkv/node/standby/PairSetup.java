package io.concordkv.node.standby;

import static io.concordkv.node.standby.PairCommands.require;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.wiring.Completion;
import io.concordkv.node.api.FanOut;
import io.concordkv.node.cluster.ShardMapUpdate.Row;
import io.concordkv.node.command.HistoryChange;
import io.concordkv.node.copy.CallPayloads;
import io.concordkv.node.copy.ClusterCall;
import io.concordkv.node.copy.ClusterJournals;
import io.concordkv.node.copy.CopyContext;
import io.concordkv.node.copy.CopyFacts;
import io.concordkv.node.journal.ClusterCopies;
import io.concordkv.node.journal.DestinationState;
import io.concordkv.node.journal.PairRole;
import io.concordkv.node.journal.PairState;
import io.concordkv.node.standby.Standby.Consent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Starts the replication between two clusters: the command `follow`, and its part in the primary.
/// Each may throw.
final class PairSetup {
  private static final Duration LEAST_FENCE = Duration.ofSeconds(3);
  private static final Duration LONGEST_FENCE = Duration.ofHours(1);
  private static final Duration RETRY = Duration.ofSeconds(2);

  /// Time limit for a new cluster to store its ids.
  private static final Duration ID_PATIENCE = Duration.ofSeconds(3);

  private final ClusterJournals journals;
  private final CopyContext context;
  private final ClusterCopies copies;
  private final PeerWatch watch;
  private final NewClusterHold hold;
  private final PairCommands commands;

  /// The reason why a new cluster cannot follow its peer yet, or empty.
  private String problem = "";

  /// Whether an attempt or the pause after it is running.
  private boolean busy;

  PairSetup(ClusterJournals journals, PeerWatch watch, NewClusterHold hold, PairCommands commands) {
    this.journals = journals;
    this.watch = watch;
    this.hold = hold;
    this.commands = commands;
    context = journals.context();
    copies = context.copies();
    journals.register(ClusterCall.ATTACH, this::attach);
  }

  /// Follows the cluster of [NewClusterHold#standbyOf]. A rebuilt standby keeps the fence setting
  /// of the earlier replication.
  void sweep() {
    var peer = hold.standbyOf();
    if (!busy && !peer.isEmpty() && hold.applies()) {
      busy = true;
      Completion<Boolean> ended =
          Completion.of(
              _ -> busy = false,
              error -> {
                problem = "this new cluster cannot follow " + peer + " yet: " + error.getMessage();
                context.env().loop().after(RETRY, () -> busy = false);
              });
      watch
          .link(peer)
          .describe(
              ended.after(primary ->
                  context.latest(
                      ended,
                      () -> {
                        require(hold.applies(), "it is no longer new");
                        var pair = primary.pair();
                        follow(
                            peer,
                            Duration.ofMillis(
                                pair.role() == PairRole.PRIMARY ? pair.wantedFenceMillis() : 0),
                            EnumSet.noneOf(Consent.class),
                            ended);
                      })));
    }
  }

  /// The last failure of [#sweep], or empty if there is none.
  String problem() {
    return hold.applies() ? problem : "";
  }

  void follow(String peer, Duration fence, Set<Consent> consents, Completion<Boolean> reply) {
    require(
        fence.isZero()
            || (fence.compareTo(LEAST_FENCE) >= 0 && fence.compareTo(LONGEST_FENCE) <= 0),
        "--fence-after must be between 3s and 1h");
    var pair = copies.pair();
    if (pair.role() == PairRole.STANDBY
        && pair.peer().equals(peer)
        && pair.wantedFenceMillis() == fence.toMillis()
        && watch.failure().isEmpty()
        && (watch.answer() == null || watch.partner() != null)) {
      reply.done(true);
      return;
    }
    boolean discard = consents.contains(Consent.DISCARD);
    checkFollower(discard);
    var link = watch.link(peer);
    Completion<PeerFacts> asked =
        reply.after(primary ->
            CallPayloads.attempt(
                reply,
                () -> {
                  checkPrimary(peer, primary, consents);
                  join(peer, primary, fence, discard, reply);
                }));
    context.whenIdsKnown(ID_PATIENCE, reply, () -> PeerFacts.ask(link, asked));
  }

  private void checkPrimary(String peer, PeerFacts primary, Set<Consent> consents) {
    require(
        primary.ids().isKnown(),
        peer
            + " has not stored its ids yet. If it is a new cluster, try again. After an upgrade, run `concord upgrade finalize` there");
    require(
        primary.ids().founding() != context.ids().founding(),
        "a cluster cannot follow itself, or a copy of its data directories. Check --peer-cluster");
    require(
        !primary.copy().encrypted()
            || context.env().files().encrypts()
            || consents.contains(Consent.PLAIN),
        peer
            + " encrypts its data, but this cluster does not. Start it with --encryption-key-file, or give `concord standby follow` the option --plain");
    require(
        primary.authenticates()
            || !context.shards().cluster().auth().enabled()
            || consents.contains(Consent.OPEN),
        "this cluster has authentication, which the copy would turn off: %s has none. Enable it there, or give --allow-open"
            .formatted(peer));
  }

  private void join(
      String peer, PeerFacts primary, Duration fence, boolean discard, Completion<Boolean> reply) {
    long self = context.ids().founding();
    watch
        .link(peer)
        .call(
            ClusterCall.ATTACH,
            out -> out.u64(self).varint(copies.pair().generation()),
            CopyFacts::read,
            reply.after(attached ->
                context.update(
                    () -> {
                      checkFollower(discard);
                      var other = attached.pair();
                      var next =
                          PairState.of(
                              PairRole.STANDBY,
                              other.id(),
                              other.generation(),
                              peer,
                              attached.clusterId(),
                              fence.toMillis());
                      var rows = new ArrayList<>(primary.notesFor(context));
                      rows.add(ClusterCopies.row(next.as(PairRole.STANDBY, other.attempt())));
                      rows.add(ClusterCopies.row(copies.destination().begin(null)));
                      rows.add(ClusterCopies.deletion(StandbyCopy.READER.name()));
                      return rows;
                    },
                    reply.after(_ -> endHistories(() -> reply.done(true))))));
  }

  /// If this command is lost, the first base of the default shard has the same effect.
  private void endHistories(Runnable then) {
    context
        .shards()
        .submit(
            new HistoryChange.Adopt(context.ids().renewAll(context.stamp())),
            then,
            _ -> then.run());
  }

  private void checkFollower(boolean discard) {
    var role = copies.pair().role();
    require(
        role != PairRole.STANDBY && role != PairRole.PRIMARY,
        "this cluster is already paired with "
            + copies.pair().peer()
            + (role == PairRole.PRIMARY
                ? ", as the primary. Run this command on the cluster that should be the standby, or end the pair with `concord standby detach`"
                : ". End that first with `concord standby detach --both-writable`"));
    commands.requireRole(PairRole.ALONE, discard ? PairRole.FENCED : PairRole.ALONE);
    require(
        copies.destination().phase() == DestinationState.Phase.IDLE,
        "a restore is in progress. End it with `concord backup restore --cancel`");
    require(
        discard || context.isEmpty(),
        "this cluster has data, which the copy would replace. Use an empty cluster, or give --discard");
  }

  /// A primary calls only the clusters in its own settings, so it looks for the caller among them.
  /// The caller sends its founding id. One of release 1.2 sends its cluster id while one of the two
  /// clusters has no ids.
  private Runnable attach(ByteReader in, Completion<Bytes> reply) {
    long standby = in.u64();
    long generation = in.varint();
    return () -> {
      require(
          standby != context.clusterId(),
          "a cluster cannot follow itself. Two clusters need different values of --initial-cluster-token");
      FanOut.<String, PeerFacts>some(
          watch.names(),
          (name, each) -> PeerFacts.ask(watch.link(name), each),
          reply.after(found -> {
            found
                .values()
                .removeIf(
                    facts -> facts.clusterId() != standby && facts.ids().founding() != standby);
            context.update(
                () -> attached(found, generation),
                reply.after(_ -> journals.send(ClusterCall.DESCRIBE, Bytes.EMPTY, reply)));
          }));
    };
  }

  private List<Row> attached(Map<String, PeerFacts> found, long generation) {
    var pair = copies.pair();
    require(
        pair.role() == PairRole.ALONE || pair.role() == PairRole.PRIMARY,
        "the other cluster is not a primary");
    require(
        hold.partner().isEmpty(),
        "the other cluster is new, and waits to become a standby itself. Check `concord standby status` there");
    require(
        !found.isEmpty(),
        "the primary cannot call this cluster. Check --peer-cluster and the login on its members");
    var standby = found.entrySet().iterator().next();
    long cluster = standby.getValue().clusterId();
    var rows = new ArrayList<>(standby.getValue().notesFor(context));
    if (pair.role() == PairRole.PRIMARY) {
      // A rebuilt standby is at the address of the lost one.

      require(
          found.containsKey(pair.peer())
              || (pair.peerCluster() == cluster
                  && copies.peer().admits(standby.getValue().ids().founding())),
          "the primary already has the standby "
              + pair.peer()
              + ". Run `concord standby detach` there");
      rows.add(
          ClusterCopies.row(
              pair.withPeer(
                  found.containsKey(pair.peer()) ? pair.peer() : standby.getKey(), cluster)));
      return rows;
    }
    long id =
        pair.id() != 0 ? pair.id() : new ByteReader(Bytes.wrap(context.env().entropy(8))).u64() | 1;
    // Clients refuse a lower generation than they have seen in either cluster.
    long next = Math.max(1, Math.max(pair.generation(), generation));
    rows.add(
        ClusterCopies.row(PairState.of(PairRole.PRIMARY, id, next, standby.getKey(), cluster, 0)));
    return rows;
  }
}
