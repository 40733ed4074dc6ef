package io.concordkv.inspection.security;

import static io.concordkv.edge.auth.CallPermission.ROOT;
import static io.concordkv.edge.spec.MethodScope.USERS;

import io.concordkv.base.ErrorCode;
import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.wire.AnswerHeaders;
import io.concordkv.edge.wire.ByteStrings;
import io.concordkv.inspection.InspectedKeyspace;
import io.concordkv.inspection.InspectionCalls;
import io.concordkv.mvcc.Span;
import io.concordkv.node.api.Answer;
import io.concordkv.node.auth.AccessReport;
import io.concordkv.proto.authpb.Permission;
import io.concordkv.proto.v1.AccessVerdict;
import io.concordkv.proto.v1.CheckAccessRequest;
import io.concordkv.proto.v1.CheckAccessResponse;
import io.concordkv.proto.v1.InspectionGrpc;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.RoleGrant;
import io.grpc.Status;
import java.util.Objects;

/// Serves `CheckAccess`.
public final class AccessCalls implements InspectionCalls {
  private static final MethodSpec<CheckAccessRequest, CheckAccessResponse> CHECK =
      MethodSpec.reads(InspectionGrpc.getCheckAccessMethod(), ROOT).in(USERS).audits("user");

  private static final Status NO_KEYS =
      Status.INVALID_ARGUMENT.withDescription(
          "concordkv: the range has no keys: its end must be above its first key");

  @Override
  public void bind(ServiceBuilder service, InspectedKeyspace keyspace) {
    service.unary(CHECK, (request, call) -> check(keyspace, request, call));
  }

  private static void check(
      InspectedKeyspace keyspace, CheckAccessRequest request, UnaryCall<CheckAccessResponse> call) {
    var span = new Span(ByteStrings.of(request.getKey()), ByteStrings.of(request.getRangeEnd()));
    if (span.key().isEmpty()) {
      call.fail(ErrorCode.KEY_EMPTY);
    } else if (span.isEmpty()) {
      call.fail(NO_KEYS);
    } else {
      Objects.requireNonNull(keyspace.replica())
          .accounts()
          .explain(request.getUser(), span, call.reply(AccessCalls::response));
    }
  }

  private static CheckAccessResponse response(Answer<AccessReport> answer) {
    return CheckAccessResponse.newBuilder()
        .setHeader(AnswerHeaders.of(answer.header()))
        .setAuthentication(answer.value().enforced())
        .setRead(verdict(answer.value().read()))
        .setWrite(verdict(answer.value().write()))
        .build();
  }

  private static AccessVerdict verdict(AccessReport.Verdict verdict) {
    var message = AccessVerdict.newBuilder().setPermitted(verdict.permitted());
    for (var grant : verdict.grants()) {
      var span = grant.permission().span();
      var permission =
          Permission.newBuilder()
              .setPermTypeValue(grant.permission().type())
              .setKey(ByteStrings.of(span.key()))
              .setRangeEnd(ByteStrings.of(span.end()));
      message.addGrants(RoleGrant.newBuilder().setRole(grant.role()).setPermission(permission));
    }
    for (var span : verdict.missing()) {
      message.addMissing(
          KeyRange.newBuilder()
              .setKey(ByteStrings.of(span.key()))
              .setRangeEnd(ByteStrings.of(span.end())));
    }
    return message.build();
  }
}
