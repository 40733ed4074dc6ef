package io.concordkv.edge.forward;

import io.grpc.ForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/// The response header `concord-leader`: the id of the shard's leader as the serving replica knows
/// it, or 0 if it knows none. An error without headers has it in its trailers. Internal.
public final class LeaderHint {
  private static final Metadata.Key<String> KEY =
      Metadata.Key.of("concord-leader", Metadata.ASCII_STRING_MARSHALLER);

  private LeaderHint() {}

  /// Returns `method` with the header. A forwarded call keeps that of the serving member.
  public static <Q, A> ServerMethodDefinition<Q, A> addTo(
      ServerMethodDefinition<Q, A> method, LongSupplier leader) {
    return method.withServerCallHandler((call, headers) ->
        method.getServerCallHandler().startCall(new HintedCall<>(call, leader), headers));
  }

  /// Returns the leader that a response names, or empty if it has no valid hint.
  static OptionalLong of(Metadata response) {
    var value = response.get(KEY);
    try {
      return value == null ? OptionalLong.empty() : OptionalLong.of(Long.parseUnsignedLong(value));
    } catch (NumberFormatException e) {
      return OptionalLong.empty();
    }
  }

  private static final class HintedCall<Q, A>
      extends ForwardingServerCall.SimpleForwardingServerCall<Q, A> {
    private final LongSupplier leader;
    private boolean sent;

    HintedCall(ServerCall<Q, A> call, LongSupplier leader) {
      super(call);
      this.leader = leader;
    }

    @Override
    public void sendHeaders(Metadata headers) {
      super.sendHeaders(hinted(headers));
    }

    @Override
    public void close(Status status, Metadata trailers) {
      super.close(status, hinted(trailers));
    }

    private Metadata hinted(Metadata response) {
      if (!sent && !response.containsKey(KEY)) {
        response.put(KEY, Long.toUnsignedString(leader.getAsLong()));
      }
      sent = true;
      return response;
    }
  }
}
