package io.concordkv.edge.call;

import io.concordkv.base.ErrorCode;
import io.concordkv.edge.spec.ServingMembers;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.node.command.MemberType;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Refuses the calls that a learner or a witness does not serve; see [ServingMembers].
public final class MemberTypeRule {
  /// Written by the node's loop, read by any thread.
  private volatile MemberType memberType = MemberType.VOTER;

  /// `observe` registers a listener, which receives the current type of this node at once and then
  /// every change.
  public MemberTypeRule(Consumer<Consumer<MemberType>> observe) {
    observe.accept(now -> memberType = now);
  }

  /// Returns the error if this node is not among `serving`, else null.
  @Nullable ErrorCode refusal(ServingMembers serving) {
    return switch (memberType) {
      case VOTER -> null;
      case LEARNER -> serving == ServingMembers.VOTERS ? ErrorCode.NOT_SUPPORTED_FOR_LEARNER : null;
      case WITNESS -> serving == ServingMembers.ALL ? null : ErrorCode.NOT_SUPPORTED_FOR_WITNESS;
    };
  }

  /// Wraps the handler of a stream.
  <Q, A> ServerCallHandler<Q, A> guard(ServingMembers serving, ServerCallHandler<Q, A> handler) {
    return (call, headers) -> {
      var refusal = refusal(serving);
      if (refusal == null) {
        return handler.startCall(call, headers);
      }
      call.close(ErrorStatuses.of(refusal), new Metadata());
      return new ServerCall.Listener<>() {};
    };
  }
}
