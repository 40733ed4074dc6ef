package io.concordkv.node.standby;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.wiring.Completion;
import io.concordkv.node.api.FanOut;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardMapUpdate.Row;
import io.concordkv.node.copy.CallPayloads;
import io.concordkv.node.copy.ClusterCall;
import io.concordkv.node.copy.ClusterJournals;
import io.concordkv.node.copy.CopyContext;
import io.concordkv.node.copy.JournalStatus;
import io.concordkv.node.copy.MemberCall;
import io.concordkv.node.journal.ClusterCopies;
import io.concordkv.node.journal.CopyErrors;
import io.concordkv.node.journal.DestinationShard;
import io.concordkv.node.journal.PairRole;
import io.concordkv.node.journal.PairState;
import io.concordkv.node.standby.Standby.Consent;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/// Checks the commands of an operator, stores the role that they ask for, and waits until the
/// [PairDriver] has done the rest. Each begins behind a linearizable read, and may throw.
final class PairCommands {

  private static final Duration SWITCH_PATIENCE = Duration.ofSeconds(30);
  private static final Duration PROMOTION_PATIENCE = Duration.ofHours(2);
  private static final long MAX_SWITCH_LAG_MILLIS = 5000;

  private final ClusterJournals journals;
  private final CopyContext context;
  private final ClusterCopies copies;
  private final PeerWatch watch;
  private final NewClusterHold hold;
  private final CloneCheck clones;

  PairCommands(ClusterJournals journals, PeerWatch watch, NewClusterHold hold, CloneCheck clones) {
    this.clones = clones;
    this.hold = hold;
    this.journals = journals;
    this.watch = watch;
    context = journals.context();
    copies = context.copies();
    journals.register(
        ClusterCall.CUT,
        (_, reply) -> () -> reply.done(CallPayloads.encode(StandbyCut.of(context)::write)));
    journals.register(
        ClusterCall.PAIR_FACTS,
        (_, reply) -> () -> reply.done(CallPayloads.encode(PeerFacts.of(context)::write)));
    journals.register(
        ClusterCall.PAIR_STATUS,
        (_, reply) -> () -> status(CallPayloads.encoding(StandbyStatus::write, reply)));
    journals.register(
        ClusterCall.LEAVE,
        (in, reply) -> fromPeer(in.u64(), () -> peerLeaves(CallPayloads.empty(reply))));
    journals.register(
        ClusterCall.SWITCHOVER,
        (in, reply) -> fromPeer(in.u64(), () -> requestSwitchover(CallPayloads.empty(reply))));
  }

  static ConcordException refusal(String reason) {
    return CopyErrors.of(ErrorCode.STANDBY_REFUSED, reason);
  }

  static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw refusal(otherwise);
    }
  }

  /// Throws unless this cluster has one of the roles.
  void requireRole(PairRole... allowed) {
    var pair = copies.pair();
    require(
        List.of(allowed).contains(pair.role()),
        switch (pair.role()) {
          case ALONE ->
              "this cluster is neither a primary nor a standby. Run `concord standby follow` on an empty cluster";
          case PRIMARY -> "this cluster is the primary of " + pair.peer();
          case STANDBY -> "this cluster is the standby of " + pair.peer();
          case FENCED ->
              "this cluster is fenced. Check `concord standby lost`, then run `concord standby follow "
                  + pair.peer()
                  + " --discard`";
          case DRAINING, SEALED, REOPENING, SWITCHING, PROMOTING, DETACHING ->
              "the roles are changing. Check `concord standby status`";
        });
  }

  private Runnable fromPeer(long cluster, Runnable work) {
    return () -> {
      require(
          cluster == copies.pair().peerCluster(), "the other cluster is not paired with this one");
      work.run();
    };
  }

  void status(Completion<StandbyStatus> reply) {
    journals
        .shards()
        .call(ShardMap.DEFAULT_SHARD, MemberCall.PAIR_STATUS, _ -> {}, StandbyStatus::read, reply);
  }

  void switchover(Completion<Boolean> reply) {
    if (copies.pair().role() == PairRole.PRIMARY) {
      var obstacle = PairDriver.obstacle(context);
      require(
          obstacle == null,
          obstacle
              + (copies.destination().isRestoring()
                  ? ": " + copies.describeRestore()
                  : ". Wait for its end"));
      withoutShadows(
          reply,
          () ->
              callPartner(
                  ClusterCall.SWITCHOVER,
                  reply,
                  () ->
                      reply.failed(
                          refusal(
                              copies.pair().peer()
                                  + " is not the standby of this cluster. Check `concord standby status`")),
                  () -> reply.failed(refusal(clones.problem()))));
    } else {
      requestSwitchover(reply);
    }
  }

  /// Only names the shadows. The [PairDriver] checks again when no shadow can begin any more.
  private void withoutShadows(Completion<Boolean> reply, Runnable next) {
    var map = context.map();
    FanOut.<Long, JournalStatus>some(
        map.shards().stream().map(ShardDescriptor::id).toList(),
        journals.shards()::status,
        reply.after(shards -> {
          var names =
              shards.entrySet().stream()
                  .filter(each -> each.getValue().shadow())
                  .map(each -> map.nameOfShard(each.getKey()))
                  .sorted()
                  .collect(Collectors.joining(", "));
          if (names.isEmpty()) {
            next.run();
          } else {
            reply.failed(
                refusal(
                    "the standby would open its copy of the shadow of etcd in %s, although the clients use etcd. Run `concord shadow switch` or `concord shadow stop` there first"
                        .formatted(names)));
          }
        }));
  }

  private void requestSwitchover(Completion<Boolean> reply) {
    requireRole(PairRole.STANDBY);
    long generation = copies.pair().generation();
    Runnable answer =
        () -> {
          require(
              copies.pair().role() == PairRole.PRIMARY,
              "the primary has not handed over in time. It cannot hand over during a restore, a drop or a split, while a shard has no leader, or while a keyspace is a shadow of etcd. Check `concord standby status` there, or repeat the command there");
          reply.done(true);
        };
    status(
        reply.after(status ->
            context.update(
                () -> {
                  requireRole(PairRole.STANDBY);
                  var pair = copies.pair();
                  boolean close =
                      status.lagMillis() >= 0 && status.lagMillis() <= MAX_SWITCH_LAG_MILLIS;
                  require(
                      status.problem().isEmpty(), "the standby is not ready: " + status.problem());
                  require(
                      pair.complete() && close && pair.generation() == generation,
                      "the standby has not caught up. Wait until `concord standby status` shows a lag below 5 s");
                  return List.of(
                      ClusterCopies.row(pair.as(PairRole.SWITCHING, pair.attempt() + 1)));
                },
                reply.after(_ -> context.when(this::isSettled, SWITCH_PATIENCE, reply, answer)))));
  }

  private boolean isSettled() {
    var role = copies.pair().role();
    return role != PairRole.SWITCHING && role != PairRole.PROMOTING && role != PairRole.DETACHING;
  }

  private Completion<Boolean> awaitingPromotion(Completion<Boolean> reply) {
    return reply.after(
        _ -> context.when(this::isSettled, PROMOTION_PATIENCE, reply, () -> reply.done(true)));
  }

  void failover(boolean primaryIsStopped, boolean dryRun, Completion<Boolean> reply) {
    requireRole(PairRole.STANDBY, PairRole.SWITCHING);
    Runnable promote =
        () ->
            context.update(
                () -> {
                  var rows = failedOver(primaryIsStopped);
                  return dryRun ? List.of() : rows;
                },
                dryRun ? reply : awaitingPromotion(reply));
    PeerFacts.ask(
        watch.link(),
        Completion.of(
            facts -> {
              if (watch.isPeer(facts)) {
                reply.failed(
                    refusal(
                        "the cluster "
                            + copies.pair().peer()
                            + (facts.names(context)
                                ? " is alive. Use `concord standby switchover`, or stop all its members first"
                                : " is alive, and has detached from this standby. `concord standby detach --both-writable` makes this copy an independent cluster")));
              } else {
                promote.run();
              }
            },
            error -> {
              if (error.code().kind() == ErrorCode.Kind.UNAVAILABLE || primaryIsStopped) {
                promote.run();
              } else {
                reply.failed(error);
              }
            }));
  }

  private List<Row> failedOver(boolean primaryIsStopped) {
    requireRole(PairRole.STANDBY, PairRole.SWITCHING);
    var pair = copies.pair();
    var lacking = journals.driver().incomplete();
    require(
        pair.complete(),
        "the first copy is not complete"
            + (lacking.isEmpty() ? "" : ": it lacks " + String.join(", ", lacking))
            + ". Restore a backup, or keep the other keyspaces with `concord standby detach --both-writable`");
    require(
        primaryIsStopped || pair.fenceMillis() > 0,
        "the primary may still serve clients, since it has no fence. Stop all its members, and give --primary-is-stopped");
    var next =
        pair.nextGeneration(PairRole.PROMOTING)
            .withFence(pair.wantedFenceMillis(), primaryIsStopped ? 0 : pair.fenceMillis());
    return List.of(
        ClusterCopies.row(next.withCut(DestinationShard.cutWithFingerprints(copies.liveShards()))),
        ClusterCopies.row(copies.destination().settle(context.floor())));
  }

  /// Whether a standby has keyspaces that depend on the users of its primary, but lacks those.
  private boolean lacksUsers() {
    var live = copies.liveShards();
    return copies.peer().authenticates()
        && !context.shards().cluster().auth().enabled()
        && live.stream().noneMatch(each -> each.local() == ShardMap.DEFAULT_SHARD)
        && context.map().keyspaces().stream().anyMatch(each -> each.isHidden());
  }

  void detach(Set<Consent> consents, Completion<Boolean> reply) {
    boolean standbyIsStopped = consents.contains(Consent.STANDBY_IS_STOPPED);
    boolean bothWritable = consents.contains(Consent.BOTH_WRITABLE);
    if (!hold.reason().isEmpty()) {
      require(bothWritable, hold.reason());
      // Clients refuse a lower generation than they have seen.
      var alone = PairState.of(PairRole.ALONE, 0, Math.max(1, hold.generation()), "", 0, 0);
      context.update(
          () -> {
            require(hold.applies(), "the role has just changed. Check `concord standby status`");
            return List.of(ClusterCopies.row(alone));
          },
          reply);
      return;
    } else if (copies.pair().role() != PairRole.STANDBY) {
      requireRole(PairRole.PRIMARY);
      if (standbyIsStopped || copies.pair().fenceMillis() == 0) {
        detachPrimary(standbyIsStopped, reply);
      } else {
        leave(
            Completion.of(
                _ -> detachPrimary(true, reply), error -> reply.failed(stillFenced(error))));
      }
      return;
    }
    // Unlike a failover, a detach never fences the primary, so its current state does not matter.
    require(
        bothWritable,
        "this cluster would accept writes, and so may %s. To replace the primary, run `concord standby switchover`, or `concord standby failover` if it is lost. To let both clusters accept writes, take this one out of the load balancer, and give --both-writable"
            .formatted(copies.pair().peer()));
    require(
        consents.contains(Consent.OPEN) || !lacksUsers(),
        "the copy lacks the users of the primary, so its keyspaces would admit everybody. Wait for the first copy, or give --allow-open and enable authentication");
    Runnable promote =
        () ->
            context.update(
                () -> {
                  requireRole(PairRole.STANDBY);
                  return List.of(
                      ClusterCopies.row(copies.pair().as(PairRole.DETACHING).withFence(0, 0)),
                      ClusterCopies.row(copies.destination().settle(context.floor())));
                },
                awaitingPromotion(reply));
    leave(Completion.of(_ -> promote.run(), _ -> promote.run()));
  }

  /// Succeeds when the other cluster can no longer base a failover on the fence of this one.
  private void leave(Completion<Boolean> reply) {
    callPartner(ClusterCall.LEAVE, reply, () -> reply.done(true), () -> reply.done(true));
  }

  /// The call names only the cluster id, which the peer of an unrelated cluster may have, too.
  ///
  /// @param left runs instead if the other cluster has detached, or was rebuilt
  /// @param cloned runs instead if this cluster is a clone
  private void callPartner(
      ClusterCall call, Completion<Boolean> reply, Runnable left, Runnable cloned) {
    Runnable send =
        () -> watch.link().call(call, out -> out.u64(context.clusterId()), _ -> true, reply);
    // Without a proof, a standby must not release the primary: the real one may rely on the fence.
    Completion<CloneCheck.Verdict> checked =
        Completion.of(
            verdict -> (verdict == CloneCheck.Verdict.CLONE ? cloned : send).run(),
            copies.pair().role().follows() ? reply::failed : _ -> send.run());
    PeerFacts.ask(
        watch.link(),
        reply.after(other -> {
          if (watch.isPeer(other) && other.names(context)) {
            clones.ask(checked);
          } else if (other.clusterId() == copies.pair().peerCluster()) {
            left.run();
          } else {
            reply.failed(refusal("the other cluster is not paired with this one"));
          }
        }));
  }

  private ConcordException stillFenced(ConcordException cause) {
    return refusal(
        "the standby %s relies on the fence and may take over (%s). Restore the link, or stop all its members and give --standby-is-stopped"
            .formatted(copies.pair().peer(), cause.getMessage()));
  }

  /// The log of a standby decides between the end of the fence and a failover that relies on it.
  private void peerLeaves(Completion<Boolean> reply) {
    if (copies.pair().role() == PairRole.STANDBY) {
      context.update(
          () -> {
            requireRole(PairRole.STANDBY);
            return List.of(ClusterCopies.row(copies.pair().withFence(0, 0)));
          },
          reply);
    } else {
      detachPrimary(true, reply);
    }
  }

  /// The cluster keeps the name of its standby, to learn of a later failover.
  ///
  /// @param released whether the standby is known not to rely on a fence
  private void detachPrimary(boolean released, Completion<Boolean> reply) {
    context.update(
        () -> {
          requireRole(PairRole.PRIMARY);
          var pair = copies.pair();
          require(!watch.isSuperseded(), "the cluster " + pair.peer() + " has taken over");
          require(released || pair.fenceMillis() == 0, "fencing has just started. Try again");
          var alone =
              PairState.of(PairRole.ALONE, pair.id(), pair.generation(), pair.peer(), 0, 0)
                  .withCut(pair.cut());
          return List.of(
              ClusterCopies.row(alone), ClusterCopies.deletion(StandbyCopy.READER.name()));
        },
        reply);
  }
}
