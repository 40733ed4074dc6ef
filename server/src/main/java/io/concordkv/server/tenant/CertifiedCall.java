package io.concordkv.server.tenant;

import io.concordkv.edge.auth.CallPermission;
import io.concordkv.edge.call.CallCredentials;
import io.concordkv.edge.call.LeaderRule;
import io.concordkv.edge.clients.ClientConnection;
import io.concordkv.edge.keyspace.KeyspaceSelector;
import io.concordkv.edge.secure.PassedClient;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.node.cluster.CertificateBindings.Binding;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.v1.InspectionGrpc;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import org.jspecify.annotations.Nullable;

/// A call with a client certificate, and the facts that decide how long it waits for bindings.
///
/// @param certificate the common name
/// @param connection the client's connection, or null if another member has passed the call on
/// @param expected the id of the keyspace to which that member has bound the certificate
/// @param spec the called method, or null for an HTTP request and for a keyspace with users of its
///   own
/// @param sharded whether it selects a sharded keyspace
public record CertifiedCall(
    String certificate,
    @Nullable ClientConnection connection,
    @Nullable String expected,
    @Nullable MethodSpec<?, ?> spec,
    boolean sharded,
    boolean hasToken,
    boolean needsLeader) {
  /// It only makes the next member read the latest bindings, so it needs no signature.
  private static final Metadata.Key<String> BOUND =
      Metadata.Key.of("concord-bound-to", Metadata.ASCII_STRING_MARSHALLER);

  /// It also serves clients without a user. `doctor` learns from it that the quorum is lost.
  private static final String SESSION =
      InspectionGrpc.getDescribeSessionMethod().getFullMethodName();

  /// @param selected the keyspace that the call selects without a binding
  /// @param usersOf the keyspace that has its users
  public static CertifiedCall of(
      String certificate,
      ServerCall<?, ?> call,
      Metadata headers,
      String selected,
      String usersOf) {
    boolean passed = PassedClient.of(call) != null;
    return new CertifiedCall(
        certificate,
        passed ? null : ClientConnection.of(call.getAttributes()),
        passed ? headers.get(BOUND) : null,
        usersOf.equals(KeyspaceSelector.DEFAULT) ? MethodSpec.of(call.getMethodDescriptor()) : null,
        !usersOf.equals(selected),
        CallCredentials.hasToken(headers),
        LeaderRule.askedFor(headers));
  }

  public static CertifiedCall ofHttp(String certificate, Attributes connection) {
    return new CertifiedCall(
        certificate, ClientConnection.of(connection), null, null, false, false, false);
  }

  /// Tells a member to which the call is passed on about its binding.
  public static void markBound(Metadata headers, Binding binding) {
    headers.discardAll(BOUND);
    headers.put(BOUND, Integer.toString(binding.keyspace()));
  }

  /// Whether the member that has passed the call on knows another binding than this one.
  boolean contradicts(@Nullable Binding binding) {
    return expected != null
        && (binding == null || !expected.equals(Integer.toString(binding.keyspace())));
  }

  /// Whether the call cannot succeed without a quorum of `default`, unless its certificate is a
  /// user there. So waiting for a quorum takes nothing from a certificate that is not bound.
  ///
  /// @param authentication whether `default` has it
  boolean needsQuorum(boolean authentication) {
    if (spec == null || spec.name().equals(SESSION)) {
      return false;
    } else if (sharded) {
      return authentication && !hasToken && spec.permission() != CallPermission.ANYBODY;
    }
    boolean ofKeys = spec.permission() == CallPermission.CONTENT;
    boolean writes =
        spec.effect() == MethodSpec.Effect.WRITES
            && (ofKeys || spec.permission() == CallPermission.USER);
    return writes
        || spec.name().equals(AuthGrpc.getAuthenticateMethod().getFullMethodName())
        || (ofKeys && authentication && !hasToken);
  }
}
