package io.concordkv.edge.sharded;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.keyspace.RequestProxy;
import io.concordkv.edge.keyspace.ShardName;
import io.concordkv.edge.local.LocalMethods;
import io.concordkv.edge.memory.ShedCalls;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.spec.MethodTrait;
import io.concordkv.edge.wire.ErrorStatuses;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// Names the shard in the errors of calls that it cannot serve. Internal. Any thread may call it.
///
/// A client learns nothing from its own timeout. So a call to a shard that has not responded ends
/// shortly before its deadline, with the same status and the name of the shard.
public final class ShardOutages {
  /// Ends the text that names a shard. A forwarded error keeps the one of the first member.
  private static final String ADVICE = ": `concord shard list` shows its members)";

  /// A call ends this long before its deadline, or a tenth of its timeout if that is more, but at
  /// most a second. The margin covers a tick and the way to the client.
  static final long MARGIN_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /// Calls with a shorter timeout keep all of it.
  private static final long SHORTEST_NANOS = TimeUnit.MILLISECONDS.toNanos(1500);

  private static final Set<ErrorCode> OUTAGES =
      EnumSet.of(
          ErrorCode.NO_LEADER,
          ErrorCode.NO_REPLICA_HERE,
          ErrorCode.TIMEOUT,
          ErrorCode.TIMEOUT_LEADER_FAILED,
          ErrorCode.TIMEOUT_CONNECTION_LOST,
          ErrorCode.MEMBER_STALLED);

  private final Set<NamedCall<?, ?>> pending = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean ticking = new AtomicBoolean();
  private final Executor nextTick =
      CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS, Thread::startVirtualThread);

  /// Returns `methods` with these errors if `name` is that of a shard, and otherwise unchanged.
  public LocalMethods naming(String name, LocalMethods methods) {
    var parsed = ShardName.parse(name);
    return parsed.shard() == null ? methods : methods.map(method -> naming(parsed, method));
  }

  private <Q, A> ServerMethodDefinition<Q, A> naming(
      ShardName shard, ServerMethodDefinition<Q, A> method) {
    var descriptor = method.getMethodDescriptor();
    boolean prompt =
        descriptor.getType() == MethodDescriptor.MethodType.UNARY
            && !MethodSpec.of(descriptor).has(MethodTrait.WAITS);
    return method.withServerCallHandler((call, headers) -> {
      var named = new NamedCall<>(call, shard, prompt ? cutoff() : null);
      if (named.cutoff != null) {
        pending.add(named);
        schedule();
      }
      return method.getServerCallHandler().startCall(named, headers);
    });
  }

  /// The latest time at which the current call can still tell its client why it fails, or null if
  /// it has no deadline, or too short a one.
  private static @Nullable Deadline cutoff() {
    var deadline = Context.current().getDeadline();
    long timeout = deadline == null ? 0 : deadline.timeRemaining(TimeUnit.NANOSECONDS);
    long margin = Math.clamp(timeout / 10, MARGIN_NANOS, TimeUnit.SECONDS.toNanos(1));
    return deadline == null || timeout < SHORTEST_NANOS
        ? null
        : deadline.offset(-margin, TimeUnit.NANOSECONDS);
  }

  /// Returns the error for a shard that has not responded to the start of a stream.
  public static Status silence(String keyspace, long shard) {
    var code = ErrorCode.SHARD_UNAVAILABLE;
    var remark = remark(keyspace, Long.toString(shard), "is slow or unavailable");
    return ErrorStatuses.of(code).withDescription(code.message() + remark);
  }

  private static String remark(String keyspace, String shard, String state) {
    return " (shard %s of keyspace %s %s%s".formatted(shard, keyspace, state, ADVICE);
  }

  /// Whether an error names a shard that is unavailable.
  static boolean namesShard(Status status) {
    var text = status.getDescription();
    return text != null && text.endsWith(ADVICE);
  }

  private void schedule() {
    if (!ticking.get() && !pending.isEmpty() && ticking.compareAndSet(false, true)) {
      nextTick.execute(() -> {
        pending.forEach(NamedCall::tick);
        ticking.set(false);
        schedule();
      });
    }
  }

  private final class NamedCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
    private final ShardName shard;
    private final @Nullable Deadline cutoff;

    NamedCall(ServerCall<Q, A> call, ShardName shard, @Nullable Deadline cutoff) {
      super(call);
      this.shard = shard;
      this.cutoff = cutoff;
    }

    private void tick() {
      boolean due = isCancelled() || (cutoff != null && cutoff.isExpired());
      if (due && pending.remove(this) && !isCancelled()) {
        var code = ErrorCode.DEADLINE_EXCEEDED;
        var text = code.message() + ": no response in time" + remark("is slow or unavailable");
        ShedCalls.shed(delegate(), new ConcordException(code, text));
      }
    }

    private String remark(String state) {
      return ShardOutages.remark(shard.keyspace(), String.valueOf(shard.shard()), state);
    }

    @Override
    public void sendHeaders(Metadata headers) {
      pending.remove(this);
      super.sendHeaders(headers);
    }

    @Override
    public void close(Status status, Metadata trailers) {
      pending.remove(this);
      super.close(
          isOutage(status)
              ? status.withDescription(status.getDescription() + remark("is unavailable"))
              : status,
          trailers);
    }
  }

  private static boolean isOutage(Status status) {
    return status.getCode() == Status.Code.UNAVAILABLE
        && !namesShard(status)
        && (OUTAGES.contains(ErrorStatuses.codeOf(status)) || RequestProxy.isLost(status));
  }
}
