package io.concordkv.node.sharded;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.env.Clock;
import io.concordkv.base.env.Env;
import io.concordkv.node.api.FanOut;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardedLeaseIds;
import io.concordkv.node.cluster.SplitPlans;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Transport;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Brings requests about leases to a replica of a shard, on any node. It repeats them until the
/// time of a request ends; all of them may take effect twice. If the shard is split meanwhile, its
/// successors get the request. The format is docs/formats/node-frames.md. On the loop.
final class LeaseMessenger {
  private static final long RESEND_NANOS = 500_000_000;

  /// Limit of the open requests. Each takes about 300 bytes.
  private static final int MAX_OPEN = 20_000;

  /// The names are part of the frames.
  enum Task {
    /// Asks the home for the remaining seconds, which are -1 if the lease has ended.
    TIME,
    /// Creates a copy if the lease exists.
    COPY,
    /// Fails unless the user may write all keys of the lease in the shard.
    CHECK,
    /// Ends the copy of a lease that has ended.
    REVOKE
  }

  record Request(Task task, long lease, Principal user) {}

  /// Executes a request at the replica of a shard on this node.
  interface Handler {
    void serve(long shard, Request request, Reply<Long> reply);
  }

  private final class Open {
    final long number = ++numbers;
    final ShardDescriptor shard;
    final Request request;
    final Reply<Long> reply;
    final long startNanos = clock.nanos();

    /// The time at which the call is sent again.
    long resendNanos;

    /// The number of attempts, which selects the next node of the shard.
    int attempts;

    Open(ShardDescriptor shard, Request request, Reply<Long> reply) {
      this.shard = shard;
      this.request = request;
      this.reply = reply;
    }
  }

  private final Env env;
  private final Clock clock;
  private final long self;
  private final long timeoutNanos;
  private final Transport transport;
  private final Supplier<ShardMap> map;
  private final Handler handler;
  private final LinkedHashMap<Long, Open> open = new LinkedHashMap<>();

  /// The number of the last request. It starts at a random value, so that no late response matches.
  private long numbers;

  private boolean closed;

  LeaseMessenger(
      Env env,
      NodeConfig config,
      long self,
      Transport transport,
      Supplier<ShardMap> map,
      Handler handler) {
    this.env = env;
    clock = env.clock();
    this.self = self;
    timeoutNanos = config.requestTimeout().toNanos();
    this.transport = transport;
    this.map = map;
    this.handler = handler;
  }

  void send(ShardDescriptor shard, Request request, Reply<Long> reply) {
    if (closed || open.size() >= MAX_OPEN) {
      reply.failed(new ConcordException(closed ? ErrorCode.STOPPED : ErrorCode.TOO_MANY_REQUESTS));
      return;
    }
    if (numbers == 0) {
      // Late responses to an earlier process match no request of this one.
      numbers = new ByteReader(Bytes.wrap(env.entropy(8))).u64();
    }
    var call = new Open(shard, request, reply);
    open.put(call.number, call);
    attempt(call);
  }

  /// Sends `request` to all of `shards`, or a question for the time to the home among them.
  void send(List<ShardDescriptor> shards, Request request, Reply<Long> reply) {
    if (shards.isEmpty()) {
      reply.failed(new ConcordException(ErrorCode.KEYSPACE_NOT_FOUND));
    } else if (request.task == Task.TIME) {
      int bucket = ShardedLeaseIds.bucket(request.lease);
      send(
          shards.stream().filter(each -> each.hasBucket(bucket)).findFirst().orElseThrow(),
          request,
          reply);
    } else {
      FanOut.<ShardDescriptor, Long>failFast(
          shards, (shard, one) -> send(shard, request, one), () -> reply.done(0L), reply::failed);
    }
  }

  private void attempt(Open call) {
    var shard = map.get().shard(call.shard.id());
    if (shard == null) {
      open.remove(call.number);
      send(SplitPlans.successors(map.get(), call.shard), call.request, call.reply);
      return;
    }
    call.resendNanos = clock.nanos() + RESEND_NANOS;
    var nodes =
        shard.placement().stream()
            .filter(node -> node == self || transport.connected(node))
            .toList();
    if (nodes.isEmpty()) {
      return;
    }
    long node = nodes.get((Math.max(0, nodes.indexOf(self)) + call.attempts++) % nodes.size());
    var request = call.request;
    var out =
        new ByteWriter()
            .u64(call.number)
            .text(request.task.name())
            .u64(request.lease)
            .text(request.user.name())
            .varint(request.user.revision());
    deliver(node, FrameKind.LEASE_CALL.frame(shard.id(), out.finish()));
  }

  private void deliver(long node, Frame frame) {
    if (node == self) {
      env.loop().post(() -> receive(self, frame));
    } else if (!closed) {
      transport.send(node, frame);
    }
  }

  void receive(long from, Frame frame) {
    if (closed) {
      return;
    }
    var in = new ByteReader(frame.payload());
    long number = in.u64();
    if (FrameKind.LEASE_RESULT.matches(frame)) {
      answered(number, in.text(), in.u64());
      return;
    }
    var task = named(Task.values(), in.text());
    long shard = frame.group();
    BiConsumer<String, Long> answer =
        (error, value) ->
            deliver(
                from,
                FrameKind.LEASE_RESULT.frame(
                    shard, new ByteWriter().u64(number).text(error).u64(value).finish()));
    if (task != null) {
      handler.serve(
          shard,
          new Request(task, in.u64(), new Principal(in.text(), in.varint())),
          Reply.ofCluster(
              value -> answer.accept("", value), why -> answer.accept(why.code().name(), 0L)));
    }
  }

  /// Returns the constant with this name, or null if only a newer release knows it.
  private static <E extends Enum<E>> @Nullable E named(E[] all, String name) {
    return Arrays.stream(all).filter(each -> each.name().equals(name)).findFirst().orElse(null);
  }

  private void answered(long number, String error, long value) {
    var call = open.get(number);
    if (call == null) {
      return;
    } else if (error.isEmpty()) {
      open.remove(number);
      call.reply.done(value);
      return;
    }
    var code = named(ErrorCode.values(), error);
    if (code == null
        || code == ErrorCode.SHARD_IS_SPLIT
        || (code == ErrorCode.TOO_MANY_REQUESTS && call.request.task == Task.REVOKE)
        || code.kind() == ErrorCode.Kind.UNAVAILABLE) {
      call.resendNanos = clock.nanos();
    } else {
      fail(call, code);
    }
  }

  private void fail(Open call, ErrorCode why) {
    open.remove(call.number);
    call.reply.failed(new ConcordException(why));
  }

  void sweep() {
    if (open.isEmpty()) {
      return;
    }
    long now = clock.nanos();
    for (var call : List.copyOf(open.values())) {
      if (now - call.startNanos >= timeoutNanos) {
        fail(call, ErrorCode.TIMEOUT);
      } else if (now - call.resendNanos >= 0) {
        attempt(call);
      }
    }
  }

  void close() {
    closed = true;
    List.copyOf(open.values()).forEach(call -> fail(call, ErrorCode.STOPPED));
  }
}
