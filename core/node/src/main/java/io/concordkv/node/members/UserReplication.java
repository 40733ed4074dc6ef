package io.concordkv.node.members;

import io.concordkv.base.ByteReader;
import io.concordkv.base.ByteWriter;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.protocol.FrameKind;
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

/// Confirms before `auth enable` that every member durably knows that the cluster has users. On the
/// loop.
///
/// A member without a majority cannot learn of `auth enable`. But it can rule one out while its
/// replica of `default` has never had a user or role, because it has then confirmed nothing.
public final class UserReplication {
  /// Time limit for the confirmations.
  private static final Duration PATIENCE = Duration.ofSeconds(3);

  private static final Duration POLL = Duration.ofMillis(50);

  private final Env env;
  private final long self;
  private final ShardStateMachine shard;
  private final Replica replica;
  private final Transport transport;

  /// The time of each member's last confirmation. An old one does not count, because the member may
  /// have been rolled back to a release that leaves keyspaces open.
  private final TreeMap<Long, Long> confirmedNanos = new TreeMap<>();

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
    return !shard.auth().used()
        && replica.applyLag() == 0
        && shard.members().stream().anyMatch(member -> member.id() == self);
  }

  /// Runs `then` when all members with data have confirmed, or `failed` with the names of the
  /// others.
  public void await(Runnable then, Consumer<ConcordException> failed) {
    poll(env.clock().nanos(), then, failed);
  }

  private void poll(long startNanos, Runnable then, Consumer<ConcordException> failed) {
    if (closed) {
      failed.accept(new ConcordException(ErrorCode.STOPPED));
      return;
    }
    var missing =
        shard.members().stream()
            .filter(member -> !member.witness() && !hasConfirmed(member.id(), startNanos))
            .toList();
    if (missing.isEmpty()) {
      then.run();
    } else if (env.clock().nanos() - startNanos >= PATIENCE.toNanos()) {
      failed.accept(refusal(missing));
    } else {
      missing.forEach(member -> send(member.id(), false));
      env.loop().after(POLL, () -> poll(startNanos, then, failed));
    }
  }

  private boolean hasConfirmed(long member, long sinceNanos) {
    var nanos = confirmedNanos.get(member);
    return nanos != null && nanos - sinceNanos >= 0;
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

  private void send(long member, boolean confirms) {
    if (member == self) {
      handle(self, confirms);
    } else {
      var payload = new ByteWriter().flag(confirms).finish();
      transport.send(member, FrameKind.USERS_STORED.frame(ShardMap.DEFAULT_SHARD, payload));
    }
  }

  /// Handles a question or a confirmation. Returns false for all other frames.
  public boolean receive(long from, Frame frame) {
    if (!FrameKind.USERS_STORED.matches(frame)) {
      return false;
    }
    handle(from, new ByteReader(frame.payload()).flag());
    return true;
  }

  private void handle(long from, boolean confirms) {
    if (confirms) {
      confirmedNanos.put(from, env.clock().nanos());
    } else if (shard.auth().used()) {
      replica.syncCommitIndex(() -> send(from, true));
    }
  }

  /// Ends the open questions, because this node stops.
  public void close() {
    closed = true;
  }
}
