package io.concordkv.edge.call;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.node.api.ForwardingReply;
import io.concordkv.node.api.Reply;
import io.concordkv.proto.v1.KeyedKVGrpc;

/// Adds the user and the missing permission to the `permission denied` of a check before a call.
///
/// @param missing the permission or role that the check requires
public record NamedDenial(Reply<?> request, String missing) implements ForwardingReply<Void> {
  /// Returns the reply for the check that a call of `spec` comes from a user with the role `root`.
  public static Reply<?> ofRoot(MethodSpec<?, ?> spec, Reply<?> request) {
    return of(spec, request, "the role root");
  }

  /// Returns the reply for the check that a call of `spec` comes from a user with a permission in
  /// the sharded `keyspace`.
  public static Reply<?> inKeyspace(MethodSpec<?, ?> spec, Reply<?> request, String keyspace) {
    return of(spec, request, "a permission for any key in keyspace " + keyspace);
  }

  /// Clients of etcd compare the exact text of an error, so etcd's methods get no details. Nor does
  /// `KeyedKV`, which stands in for them.
  private static Reply<?> of(MethodSpec<?, ?> spec, Reply<?> request, String missing) {
    var service = String.valueOf(spec.method().getServiceName());
    return service.startsWith("concordkv.") && !service.equals(KeyedKVGrpc.SERVICE_NAME)
        ? new NamedDenial(request, missing)
        : request;
  }

  @Override
  public void done(Void nothing) {}

  @Override
  public void failed(ConcordException error) {
    var code = error.code();
    if (code != ErrorCode.PERMISSION_DENIED) {
      request.failed(error);
      return;
    }
    var user = caller().principal().name();
    request.failed(
        new ConcordException(
            code, "%s: user %s lacks %s".formatted(code.message(), user, missing)));
  }
}
