package io.concordkv.edge.memory;

import io.concordkv.base.ConcordException;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.spec.MethodTrait;
import io.concordkv.edge.wire.ErrorStatuses;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.Status;

/// Ends calls for the circuit breaker. Unlike other statuses, theirs does not wait for unsent
/// responses: the transport discards these, also after an earlier status, and cancels the call.
public final class ShedCalls {
  /// It passes the wrappers of a call with the trailers, and is never sent.
  private static final Metadata.Key<String> MARK =
      Metadata.Key.of("concord-shed", Metadata.ASCII_STRING_MARSHALLER);

  private ShedCalls() {}

  /// Clients continue a stream after `UNAVAILABLE`. Other calls get `too many requests`, which
  /// etcd's Go client returns to its caller without a retry.
  public static void shed(ServerCall<?, ?> call, ConcordException why) {
    var trailers = new Metadata();
    trailers.put(MARK, "1");
    var method = call.getMethodDescriptor();
    boolean endless =
        method.getType() == MethodType.BIDI_STREAMING
            || (method.getSchemaDescriptor() instanceof MethodSpec<?, ?> spec
                && spec.has(MethodTrait.WAITS));
    call.close(
        endless ? Status.UNAVAILABLE.withDescription(why.getMessage()) : ErrorStatuses.of(why),
        trailers);
  }

  /// Whether [#shed] has closed a call with these trailers. Removes its mark from them.
  public static boolean takeMark(Status status, Metadata trailers) {
    return !status.isOk() && trailers.removeAll(MARK) != null;
  }
}
