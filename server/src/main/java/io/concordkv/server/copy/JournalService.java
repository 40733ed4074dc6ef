package io.concordkv.server.copy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.auth.CallPermission;
import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.feature.ServerFeature;
import io.concordkv.edge.feature.ServiceScope;
import io.concordkv.edge.spec.MethodScope;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.wire.ByteStrings;
import io.concordkv.node.access.AccessControl;
import io.concordkv.node.api.Reply;
import io.concordkv.node.copy.ClusterCall;
import io.concordkv.node.copy.ClusterJournals;
import io.concordkv.node.journal.CopyErrors;
import io.concordkv.proto.v1.JournalRequest;
import io.concordkv.proto.v1.JournalResponse;
import io.concordkv.proto.v1.JournalsGrpc;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/// Passes the calls of `concordkv.v1.Journals` to the node.
public final class JournalService implements ServerFeature {
  private static final MethodSpec<JournalRequest, JournalResponse> READ =
      MethodSpec.reads(JournalsGrpc.getReadMethod(), CallPermission.ROOT)
          .in(MethodScope.CLUSTER)
          .audits("call");
  private static final MethodSpec<JournalRequest, JournalResponse> WRITE =
      MethodSpec.writes(JournalsGrpc.getWriteMethod(), CallPermission.ROOT)
          .in(MethodScope.CLUSTER)
          .audits("call");

  private final AccessControl access;
  private final ClusterJournals journals;
  private final ProtectedTenants tenants;

  public JournalService(AccessControl access, ClusterJournals journals, ProtectedTenants tenants) {
    this.access = access;
    this.journals = journals;
    this.tenants = tenants;
  }

  @Override
  public List<ServerServiceDefinition> services(ServiceScope scope) {
    return scope.isCluster() ? List.of(bind(scope::service)) : List.of();
  }

  /// @param services returns the builder of a service by its name
  public ServerServiceDefinition bind(Function<String, ServiceBuilder> services) {
    return services
        .apply(JournalsGrpc.SERVICE_NAME)
        .unary(READ, (request, call) -> pass(false, request, call))
        .unary(WRITE, (request, call) -> pass(true, request, call))
        .build();
  }

  private void pass(boolean writes, JournalRequest request, UnaryCall<JournalResponse> call) {
    var kind =
        Stream.of(ClusterCall.values())
            .filter(each -> each.writes() == writes && each.name().equals(request.getCall()))
            .findFirst()
            .orElseThrow(
                () -> CopyErrors.of(ErrorCode.BAD_JOURNAL_CALL, "this method has no such call"));
    Reply<Bytes> reply =
        call.handle(answer ->
            call.answer(JournalResponse.newBuilder().setPayload(ByteStrings.of(answer)).build()));
    var payload = ByteStrings.of(request.getPayload());
    // No replica checks the user again, and this member may have missed a change of users.
    access.requireLatestRoot(
        reply,
        () ->
            call.attempt(
                new GuardedJournalCall(journals, tenants, kind, payload, call, reply)::start));
  }
}
