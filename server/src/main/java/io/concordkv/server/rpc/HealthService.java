package io.concordkv.server.rpc;

import static io.concordkv.edge.auth.CallPermission.ANYBODY;
import static io.concordkv.edge.spec.MethodTrait.NOT_AUDITED;
import static io.concordkv.edge.spec.MethodTrait.WAITS;
import static io.concordkv.edge.spec.ServingMembers.ALL;

import io.concordkv.base.ErrorCode;
import io.concordkv.edge.call.LongCall;
import io.concordkv.edge.call.OpenStreams;
import io.concordkv.edge.call.ReceivedMessage;
import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.health.KeyspaceHealth;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.proto.health.HealthCheckRequest;
import io.concordkv.proto.health.HealthCheckResponse;
import io.concordkv.proto.health.HealthCheckResponse.ServingStatus;
import io.concordkv.proto.health.HealthGrpc;
import io.concordkv.proto.health.HealthListRequest;
import io.concordkv.proto.health.HealthListResponse;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;

/// The gRPC health service. The empty service name means the whole server, and is always `SERVING`.
/// With other names, members without a replica run the checks of [KeyspaceHealth].
final class HealthService {
  private static final MethodSpec<HealthCheckRequest, HealthCheckResponse> CHECK =
      MethodSpec.reads(HealthGrpc.getCheckMethod(), ANYBODY).servedBy(ALL).that(NOT_AUDITED);

  private static final MethodSpec<HealthListRequest, HealthListResponse> LIST =
      MethodSpec.reads(HealthGrpc.getListMethod(), ANYBODY).that(NOT_AUDITED);

  private static final MethodSpec<HealthCheckRequest, HealthCheckResponse> WATCH =
      MethodSpec.reads(HealthGrpc.getWatchMethod(), ANYBODY).that(WAITS, NOT_AUDITED);

  private static final Status UNKNOWN = Status.NOT_FOUND.withDescription("unknown service");

  private final OpenStreams streams;
  private final KeyspaceHealth health;

  HealthService(OpenStreams streams, KeyspaceHealth health) {
    this.health = health;
    this.streams = streams;
  }

  ServerServiceDefinition bind(ServiceBuilder service) {
    return service.unary(CHECK, this::check).unary(LIST, HealthService::list).stream(
            WATCH, (call, headers) -> new Watch(call, headers, streams).begin())
        .build();
  }

  private void check(HealthCheckRequest request, UnaryCall<HealthCheckResponse> call) {
    if (request.getService().isEmpty()) {
      call.answer(answer(ServingStatus.SERVING));
    } else if (request.getService().startsWith(KeyspaceHealth.SERVICE)) {
      health.check(
          request.getService().substring(KeyspaceHealth.SERVICE.length()),
          problem -> {
            if (problem.isEmpty()) {
              call.answer(answer(ServingStatus.SERVING));
            } else {
              call.fail(Status.FAILED_PRECONDITION.withDescription(problem));
            }
          });
    } else {
      call.fail(UNKNOWN);
    }
  }

  private static void list(HealthListRequest request, UnaryCall<HealthListResponse> call) {
    call.answer(
        HealthListResponse.newBuilder().putStatuses("", answer(ServingStatus.SERVING)).build());
  }

  private static HealthCheckResponse answer(ServingStatus status) {
    return HealthCheckResponse.newBuilder().setStatus(status).build();
  }

  /// Sends the status once. It never changes, so no further response follows.
  private static final class Watch extends LongCall<HealthCheckRequest, HealthCheckResponse> {
    Watch(
        ServerCall<ReceivedMessage<HealthCheckRequest>, HealthCheckResponse> call,
        Metadata headers,
        OpenStreams streams) {
      super(call, headers, streams);
    }

    @Override
    protected void received(HealthCheckRequest request) {
      boolean known = request.getService().isEmpty();
      open();
      boolean _ = send(answer(known ? ServingStatus.SERVING : ServingStatus.SERVICE_UNKNOWN));
    }

    @Override
    public void onCancel() {
      end(ErrorStatuses.of(ErrorCode.CANCELED));
    }

    @Override
    protected void ended() {}
  }
}
