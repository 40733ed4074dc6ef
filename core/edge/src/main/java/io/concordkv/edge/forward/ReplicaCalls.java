package io.concordkv.edge.forward;

import io.concordkv.base.ErrorCode;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.node.members.MemberCalls;
import io.concordkv.proto.health.HealthCheckRequest;
import io.concordkv.proto.health.HealthCheckResponse;
import io.concordkv.proto.health.HealthGrpc;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Sends calls to the members that a [ReplicaChoice] names, sends its probes, and reports the
/// responses to it. Internal. Any thread may call it.
///
/// A probe is a health check of the shard that its receiver must not forward. It needs no user.
public final class ReplicaCalls {
  final MemberLiveness liveness;

  /// Calls without a member.
  final CallTicker waiting = new CallTicker(100);

  /// Sent calls that expect a response soon.
  final CallTicker pending = new CallTicker(100);

  /// Sent calls that may stay open for hours.
  final CallTicker lasting = new CallTicker(1000);

  /// Sends small calls in frames, or is null if all calls use gRPC.
  final @Nullable FrameSender frames;

  private final LongFunction<@Nullable Channel> channels;

  /// @param channels returns the channel to a member, or null if it has no address
  /// @param members carries small calls, or is null if gRPC carries all
  public ReplicaCalls(
      MemberLiveness liveness,
      LongFunction<@Nullable Channel> channels,
      @Nullable MemberCalls members) {
    this.liveness = liveness;
    this.channels = channels;
    frames = members == null ? null : new FrameSender(members);
  }

  /// The number of calls that have got their response in a frame.
  public long framedCalls() {
    return frames == null ? 0 : frames.responses();
  }

  /// Returns a channel to a shard, for methods with a [MethodSpec] and encoded requests.
  ///
  /// @param probeHeaders creates headers that select the shard and forbid forwarding
  public Channel to(ReplicaChoice choice, Supplier<Metadata> probeHeaders) {
    return new Channel() {
      @Override
      @SuppressWarnings("unchecked") // The requests are encoded.
      public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
        return (ClientCall<Q, A>)
            new ReplicaCall<>(
                ReplicaCalls.this,
                choice,
                probeHeaders,
                (MethodDescriptor<byte[], A>) method,
                options);
      }

      @Override
      public String authority() {
        return "shard-" + choice.shard();
      }
    };
  }

  /// Returns null if the member has no address, for example after its removal.
  @Nullable Channel channel(ReplicaChoice choice, long member) {
    var channel = channels.apply(member);
    if (channel == null) {
      liveness.forget(member);
      choice.responded(
          member, ReplicaChoice.Service.ABSENT, ReplicaChoice.NOBODY, System.nanoTime());
    }
    return channel;
  }

  /// Notes the first headers or trailers of a response.
  void responded(ReplicaChoice choice, long member, Status status, Metadata response) {
    long now = System.nanoTime();
    var hint = LeaderHint.of(response);
    var service = ReplicaChoice.Service.SERVING;
    if (isAbsence(status)) {
      service = ReplicaChoice.Service.ABSENT;
    } else if (hint.isPresent() && hint.getAsLong() == ReplicaChoice.NOBODY) {
      service = ReplicaChoice.Service.LEADERLESS;
    }
    liveness.responded(member, now);
    choice.responded(member, service, hint.orElse(ReplicaChoice.NOBODY), now);
  }

  /// Whether a member says that it has no running replica.
  static boolean isAbsence(Status status) {
    var code = ErrorStatuses.codeOf(status);
    return code == ErrorCode.NO_REPLICA_HERE || code == ErrorCode.STOPPED;
  }

  void probe(ReplicaChoice choice, long member, Metadata headers) {
    var channel = channel(choice, member);
    if (channel == null) {
      probeEnded(choice, member);
      return;
    }
    var progress = new CallProgress();
    var options =
        CallOptions.DEFAULT
            .withDeadlineAfter(ReplicaChoice.MAX_WAIT_NANOS, TimeUnit.NANOSECONDS)
            .withStreamTracerFactory(progress);
    var listener =
        new ClientCall.Listener<HealthCheckResponse>() {
          private @Nullable Metadata received;

          @Override
          public void onHeaders(Metadata response) {
            received = response;
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            if (progress.responded()) {
              responded(choice, member, status, Objects.requireNonNullElse(received, trailers));
            } else {
              var _ = progress.explain(status, channel.authority());
              liveness.failed(member, System.nanoTime());
            }
            probeEnded(choice, member);
          }
        };
    // Other calls wait for the probe, so it must not end with the call that has caused it.
    Context.ROOT.run(() -> {
      var call = channel.newCall(HealthGrpc.getCheckMethod(), options);
      call.start(listener, headers);
      call.request(1);
      call.sendMessage(HealthCheckRequest.getDefaultInstance());
      call.halfClose();
    });
  }

  private void probeEnded(ReplicaChoice choice, long member) {
    choice.probeEnded(member);
    waiting.wake(choice);
  }
}
