package io.concordkv.node;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Clock;
import io.concordkv.node.api.KnownLeader;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.requests.ShardComponent;
import io.concordkv.raft.RaftStatus;
import io.concordkv.replica.Replica;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Transfers leadership on request, and reports whether a leader is known.
final class LeadershipTransfer implements ShardComponent {
  private final Clock clock;
  private final NodeConfig config;
  private final long shard;
  private final Replica replica;
  private final List<Move> moves = new ArrayList<>();
  private final List<Consumer<Boolean>> observers = new ArrayList<>();

  /// The last known leader and term.
  private KnownLeader leadership = KnownLeader.UNKNOWN;

  /// @param target the member that should lead, or 0 for any other member
  private record Move(long target, long deadlineNanos, Reply<Boolean> reply) {}

  LeadershipTransfer(Clock clock, NodeConfig config, long shard, Replica replica) {
    this.shard = shard;
    this.clock = clock;
    this.config = config;
    this.replica = replica;
  }

  void observe(Consumer<Boolean> observer) {
    observers.add(observer);
    observer.accept(leadership.leader() != 0);
  }

  void start(long target, Reply<Boolean> reply) {
    var status = replica.status();
    if (!leadership.here()) {
      reply.failed(new ConcordException(ErrorCode.NOT_LEADER));
    } else if (!mayLead(status, target)) {
      reply.failed(new ConcordException(ErrorCode.BAD_LEADER_TRANSFEREE));
    } else if (target == status.id()) {
      reply.done(true);
    } else if (moves.size() >= config.maxPending()) {
      reply.failed(new ConcordException(ErrorCode.TOO_MANY_REQUESTS));
    } else {
      var move = new Move(target, deadline(), reply);
      moves.add(move);
      reply.whenCancelled(() -> {
        if (moves.remove(move)) {
          reply.failed(new ConcordException(ErrorCode.TIMEOUT));
        }
      });
      replica.transferLeadership(target);
    }
  }

  /// Transfers leadership to the member with the longest log. Runs `then` after the transfer, or
  /// when it fails or takes too long.
  void away(Runnable then) {
    Long heir = heir(replica.status());
    if (!leadership.here() || heir == null) {
      then.run();
      return;
    }
    moves.add(new Move(0, deadline(), Reply.from(_ -> then.run(), _ -> then.run())));
    replica.transferLeadership(heir);
  }

  /// A Fibonacci hash of the shard breaks ties, so that a stopping node spreads its leaders.
  private @Nullable Long heir(RaftStatus status) {
    var active =
        status.followers().entrySet().stream()
            .filter(each -> mayLead(status, each.getKey()) && each.getValue().active())
            .toList();
    long longest = active.stream().mapToLong(each -> each.getValue().match()).max().orElse(0);
    var heirs = active.stream().filter(each -> each.getValue().match() == longest).toList();
    long hash = (shard - ShardMap.DEFAULT_SHARD) * 0x9E3779B97F4A7C15L;
    return heirs.isEmpty()
        ? null
        : heirs.get((int) Math.unsignedMultiplyHigh(hash, heirs.size())).getKey();
  }

  private static boolean mayLead(RaftStatus status, long member) {
    var configuration = status.configuration();
    return configuration.voters().contains(member) && configuration.mayLead(member);
  }

  @Override
  public void lead(KnownLeader now) {
    boolean known = now.leader() != 0;
    if (known != (leadership.leader() != 0)) {
      observers.forEach(observer -> observer.accept(known));
    }
    leadership = now;
    for (var move : List.copyOf(moves)) {
      if (move.target == 0 ? known && !now.here() : now.leader() == move.target) {
        moves.remove(move);
        move.reply.done(true);
      }
    }
  }

  @Override
  public boolean isAwaited() {
    return !moves.isEmpty();
  }

  @Override
  public void sweep() {
    for (var move : List.copyOf(moves)) {
      if (move.deadlineNanos - clock.nanos() <= 0) {
        moves.remove(move);
        move.reply.failed(new ConcordException(ErrorCode.TIMEOUT));
      }
    }
  }

  @Override
  public void stop() {
    var all = List.copyOf(moves);
    moves.clear();
    all.forEach(move -> move.reply.failed(new ConcordException(ErrorCode.STOPPED)));
  }

  private long deadline() {
    return clock.nanos() + config.electionTimeout().toNanos();
  }
}
