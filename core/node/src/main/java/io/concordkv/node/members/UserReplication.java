package io.concordkv.node.members;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.env.Env;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.journal.DestinationState;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.node.protocol.NodeComponent;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.node.table.Member;
import io.concordkv.replica.Replica;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Transport;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// Makes sure that no member misses the start of authentication, by `auth enable` or by a restore.
/// On the loop.
///
/// A member without a majority cannot learn of that start. But it can rule one out while its
/// replica of `default` shows neither users nor a restore that may bring them, because it has then
/// confirmed nothing.
public final class UserReplication implements NodeComponent {
  /// The time for which a member may rely on finding that authentication is off.
  public static final Duration LEASE = Duration.ofSeconds(1);

  /// The lease, with a margin for clocks of different speed.
  private static final Duration ALL_LEASES_ENDED = LEASE.plusMillis(50);

  /// Time limit for the confirmations.
  private static final Duration PATIENCE = Duration.ofSeconds(3);

  private static final Duration POLL = Duration.ofMillis(50);

  private final Env env;
  private final long self;
  private final ShardStateMachine shard;
  private final Replica replica;
  private final Transport transport;

  /// The last confirmation of each member. An old one does not count, because the member may have
  /// been rolled back to release 1.2, which leaves keyspaces open.
  private final TreeMap<Long, Position> confirmed = new TreeMap<>();

  /// An applied index of the log of `default`, and the time at which this member learned of it.
  private record Position(long index, long nanos) {}

  private boolean closed;

  /// @param shard the default shard, to which `replica` belongs
  public UserReplication(
      Env env, long self, ShardStateMachine shard, Replica replica, Transport transport) {
    this.env = env;
    this.self = self;
    this.shard = shard;
    this.replica = replica;
    this.transport = transport;
  }

  /// Whether this member is certain, without a quorum, that authentication is off.
  public boolean rulesOutAuthentication() {
    // The users may be in the log of a member that has restarted, or ahead of one that joins.
    var destination = shard.copies().destination();
    return !shard.auth().used()
        && (!destination.isRestoring() || destination.phase() == DestinationState.Phase.COPYING)
        && replica.applyLag() == 0
        && shard.members().stream().anyMatch(member -> member.id() == self);
  }

  /// Runs `then` when all members with data have durably applied as much of `default` as this one,
  /// or `failed` with the names of the others.
  public void await(Runnable then, Consumer<ConcordException> failed) {
    if (needsAllMembers()) {
      poll(new Position(appliedIndex(), env.clock().nanos()), then, failed);
    } else {
      then.run();
    }
  }

  /// Runs `then` when no member admits clients without a login any more. Call it after the start of
  /// authentication is applied.
  public void afterLeases(Runnable then) {
    if (needsAllMembers()) {
      env.loop().after(ALL_LEASES_ENDED, then);
    } else {
      then.run();
    }
  }

  /// A member that is cut off may still serve a dropped keyspace. One that knows a later keyspace
  /// also knows the users, which precede it in the log.
  private boolean needsAllMembers() {
    return shard.members().size() > 1 && shard.shardMap().hasHadKeyspaces();
  }

  private long appliedIndex() {
    return shard.applied().last().index();
  }

  private void poll(Position start, Runnable then, Consumer<ConcordException> failed) {
    if (closed) {
      failed.accept(new ConcordException(ErrorCode.STOPPED));
      return;
    }
    var missing =
        shard.members().stream()
            .filter(member -> !member.witness() && !hasConfirmed(member.id(), start))
            .toList();
    if (missing.isEmpty()) {
      then.run();
    } else if (env.clock().nanos() - start.nanos >= PATIENCE.toNanos()) {
      failed.accept(refusal(missing));
    } else {
      missing.forEach(member -> send(member.id(), false, start.index));
      env.loop().after(POLL, () -> poll(start, then, failed));
    }
  }

  private boolean hasConfirmed(long member, Position start) {
    var last = confirmed.get(member);
    return last != null && last.index >= start.index && last.nanos - start.nanos >= 0;
  }

  private static ConcordException refusal(List<Member> missing) {
    var names =
        missing.stream()
            .map(each -> "member " + (each.started() ? each.name() : Long.toHexString(each.id())))
            .collect(Collectors.joining(" and "));
    var code = ErrorCode.AUTH_UNCONFIRMED;
    return new ConcordException(
        code,
        code.message()
            + ": "
            + names
            + " did not confirm, and could leave keyspaces open. Such a member is unreachable or"
            + " older than release 2.0. Start, reconnect or upgrade it, or stop and remove it, and"
            + " repeat the command");
  }

  private void send(long member, boolean confirms, long index) {
    if (member == self) {
      handle(self, confirms, index);
    } else {
      var payload = new ByteWriter().flag(confirms).varint(index).finish();
      transport.send(member, FrameKind.USERS_STORED.frame(ShardMap.DEFAULT_SHARD, payload));
    }
  }

  @Override
  public List<FrameKind> frameKinds() {
    return List.of(FrameKind.USERS_STORED);
  }

  @Override
  public void receive(long from, Frame frame) {
    var in = new ByteReader(frame.payload());
    handle(from, in.flag(), in.varint());
  }

  private void handle(long from, boolean confirms, long index) {
    if (confirms) {
      confirmed.put(from, new Position(index, env.clock().nanos()));
    } else if (appliedIndex() >= index) {
      replica.syncCommitIndex(() -> send(from, true, index));
    }
  }

  /// Ends the open questions, because this node stops.
  @Override
  public void stop() {
    closed = true;
  }
}
