package io.concordkv.server.call;

import io.concordkv.base.ErrorCode;
import io.concordkv.node.command.MemberType;
import io.concordkv.proto.etcdserverpb.MemberListRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.StatusRequest;
import io.concordkv.proto.health.HealthCheckRequest;
import io.concordkv.proto.v1.SaveSnapshotRequest;
import io.concordkv.server.wire.ErrorStatuses;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Limits the requests that learners and witnesses serve to those that need no other member. Both
/// report their status and list the members. A learner also serves serializable reads, as in etcd;
/// a witness has no data to read.
public final class MemberTypeRule {
  /// Written by the node's loop, read by any thread.
  private volatile MemberType memberType = MemberType.VOTER;

  /// `observe` registers a listener, which receives the current type of this node at once and then
  /// every change.
  public MemberTypeRule(Consumer<Consumer<MemberType>> observe) {
    observe.accept(now -> memberType = now);
  }

  /// Returns the error if this node must refuse `request`, else null.
  @Nullable ErrorCode refusal(Object request) {
    return switch (memberType) {
      case VOTER -> null;
      case LEARNER ->
          about(request) || ofItsData(request) ? null : ErrorCode.NOT_SUPPORTED_FOR_LEARNER;
      case WITNESS -> about(request) ? null : ErrorCode.NOT_SUPPORTED_FOR_WITNESS;
    };
  }

  private static boolean ofItsData(Object request) {
    return switch (request) {
      case RangeRequest range -> range.getSerializable();
      case SaveSnapshotRequest _ -> true;
      default -> false;
    };
  }

  /// Whether `request` concerns only the local knowledge of this node about the cluster.
  private static boolean about(Object request) {
    return switch (request) {
      case MemberListRequest list -> !list.getLinearizable();
      case StatusRequest _, HealthCheckRequest _ -> true;
      default -> false;
    };
  }

  /// Wraps the handler of a stream.
  ///
  /// @param learners whether learners serve it, too. Witnesses serve no stream
  <Q, A> ServerCallHandler<Q, A> guard(ServerCallHandler<Q, A> handler, boolean learners) {
    return (call, headers) -> {
      var refusal = learners && memberType == MemberType.LEARNER ? null : refusal(headers);
      if (refusal == null) {
        return handler.startCall(call, headers);
      }
      call.close(ErrorStatuses.of(refusal), new Metadata());
      return new ServerCall.Listener<>() {};
    };
  }
}
