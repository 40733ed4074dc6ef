package io.concordkv.edge.call;

import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.spec.MethodTrait;
import io.grpc.Attributes;
import io.grpc.ServerCall;

/// The state of admission that a client's call shares with its inner calls on this member.
final class OuterCall {
  private static final Attributes.Key<OuterCall> KEY = Attributes.Key.create("outer call");

  /// Whether admission control has accepted one of the calls. On the node's loop.
  boolean begun;

  private final ServerCall<?, ?> call;

  private OuterCall(ServerCall<?, ?> call) {
    this.call = call;
  }

  static OuterCall of(ServerCall<?, ?> call) {
    var outer = call.getAttributes().get(KEY);
    return outer == null ? new OuterCall(call) : outer;
  }

  /// Returns the attributes for an inner call.
  Attributes addTo(Attributes connection) {
    return connection.toBuilder().set(KEY, this).build();
  }

  boolean releases() {
    return MethodSpec.of(call.getMethodDescriptor()).has(MethodTrait.RELEASES);
  }
}
