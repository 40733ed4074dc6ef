package io.concordkv.node.order;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.order.SequencerFrames.Call;
import io.concordkv.node.order.SequencerFrames.Refused;
import io.concordkv.node.order.SequencerFrames.Response;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.node.protocol.NodeComponent;
import io.concordkv.node.requests.RevisionSource;
import io.concordkv.node.requests.ShardContext;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Transport;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The sequencers that this node leads, and its calls to those of all keyspaces. On the loop,
/// except for [#newest].
public final class RevisionOrder implements NodeComponent {
  private final Env env;
  private final NodeConfig config;
  private final long self;
  private final Transport transport;
  private final Supplier<ShardMap> map;
  private final LongFunction<@Nullable ShardContext> replicas;

  /// By the id of the keyspace.
  private final TreeMap<Integer, SequencerCalls> calls = new TreeMap<>();

  /// By the id of the group.
  private final TreeMap<Long, Sequencer> led = new TreeMap<>();

  private boolean closed;

  /// @param replicas returns the replica of a group on this node
  public RevisionOrder(
      Env env,
      NodeConfig config,
      long self,
      Transport transport,
      Supplier<ShardMap> map,
      LongFunction<@Nullable ShardContext> replicas) {
    this.env = env;
    this.config = config;
    this.self = self;
    this.transport = transport;
    this.map = map;
    this.replicas = replicas;
  }

  /// The source of the revisions for the commands of a shard.
  public RevisionSource source(int keyspace, long shard) {
    return then -> request(keyspace, shard, then);
  }

  /// Replies a revision that is at least that of each finished operation of an ordered keyspace.
  /// All its shards can be read at this revision. Any thread may call it.
  public void newest(int keyspace, Reply<Long> reply) {
    env.loop().post(() -> newest(keyspace, env.clock().nanos(), reply));
  }

  private void newest(int keyspace, long startNanos, Reply<Long> reply) {
    if (closed || reply.cancelled()) {
      reply.failed(new ConcordException(closed ? ErrorCode.STOPPED : ErrorCode.CANCELED));
    } else if (map.get().sequencerOf(keyspace) == null) {
      reply.failed(new ConcordException(ErrorCode.KEYSPACE_NOT_FOUND));
    } else if (env.clock().nanos() - startNanos >= config.requestTimeout().toNanos()) {
      reply.failed(new ConcordException(ErrorCode.TIMEOUT));
    } else {
      fetch(
          keyspace,
          table -> {
            if (table == null) {
              newest(keyspace, startNanos, reply);
            } else {
              reply.done(table.revision());
            }
          });
    }
  }

  /// Runs `then` later with a fresh table, or with null after a failure. The table changes after
  /// `then` has returned.
  void fetch(int keyspace, Consumer<@Nullable RevisionTable> then) {
    request(
        keyspace,
        SequencerCalls.NO_SHARD,
        revision -> then.accept(revision == 0 ? null : calls(keyspace).table()));
  }

  private void request(int keyspace, long shard, LongConsumer then) {
    if (closed) {
      env.loop().post(() -> then.accept(0));
    } else {
      calls(keyspace).request(shard, then);
    }
  }

  private SequencerCalls calls(int keyspace) {
    return calls.computeIfAbsent(
        keyspace, _ -> new SequencerCalls(env, config, new GroupRoute(keyspace)));
  }

  private final class GroupRoute implements SequencerCalls.Route {
    private final int keyspace;

    /// Counts the guesses that have asked any member, so that each asks the next one.
    private int turn;

    GroupRoute(int keyspace) {
      this.keyspace = keyspace;
    }

    /// A replica here may follow a leader that was replaced, so every second attempt ignores it.
    @Override
    public long guess(int attempt) {
      var group = map.get().sequencerOf(keyspace);
      if (group == null) {
        return 0;
      }
      long leader = leader(replicas.apply(group.id()));
      if (leader != 0 && attempt % 2 == 0) {
        return leader;
      }
      // The replicas may still be on their way from the founders to the placement.
      var members =
          Stream.concat(group.placement().stream(), group.founders().stream())
              .distinct()
              .filter(member -> member == self || transport.connected(member))
              .toList();
      return members.isEmpty() ? 0 : members.get(Math.floorMod(turn++, members.size()));
    }

    @Override
    public void send(long member, Call call) {
      var group = map.get().sequencerOf(keyspace);
      if (group != null) {
        deliver(member, SequencerFrames.encode(group.id(), call));
      }
    }
  }

  private static long leader(@Nullable ShardContext replica) {
    return replica == null ? 0 : replica.replica().status().leader();
  }

  private void deliver(long member, Frame frame) {
    if (member == self) {
      env.loop().post(() -> receive(self, frame));
    } else if (!closed) {
      transport.send(member, frame);
    }
  }

  @Override
  public List<FrameKind> frameKinds() {
    return List.of(FrameKind.SEQUENCER_CALL, FrameKind.SEQUENCER_RESPONSE);
  }

  @Override
  public void receive(long from, Frame frame) {
    if (closed) {
      return;
    } else if (FrameKind.SEQUENCER_CALL.matches(frame)) {
      serve(from, frame.group(), SequencerFrames.readCall(frame));
      return;
    }
    var group = map.get().shard(frame.group());
    var waiting = group == null ? null : calls.get(group.keyspace());
    if (waiting != null) {
      waiting.receive(from, SequencerFrames.readResponse(frame));
    }
  }

  private void serve(long member, long group, Call call) {
    var replica = replicas.apply(group);
    var sequencer = led.get(group);
    if (sequencer == null || !sequencer.leads(replica)) {
      long term = replica == null ? 0 : replica.writes().proposals().leadingTerm();
      if (replica == null || term == 0) {
        respond(member, group, new Refused(call.number(), leader(replica)));
        return;
      }
      sequencer = new Sequencer(replica, term, (to, response) -> respond(to, group, response));
      led.put(group, sequencer);
    }
    sequencer.receive(member, call);
  }

  private void respond(long member, long group, Response response) {
    if (!env.fault("order/response-lost")) {
      deliver(member, SequencerFrames.encode(group, response));
    }
  }

  @Override
  public void sweep() {
    List.copyOf(calls.values()).forEach(SequencerCalls::sweep);
    calls
        .entrySet()
        .removeIf(each -> each.getValue().isIdle() && map.get().sequencerOf(each.getKey()) == null);
    led.entrySet().removeIf(each -> !each.getValue().leads(replicas.apply(each.getKey())));
  }

  @Override
  public void stop() {
    closed = true;
    List.copyOf(calls.values()).forEach(SequencerCalls::close);
  }
}
