package io.concordkv.inspection.cluster;

import static io.concordkv.edge.auth.CallPermission.ROOT;
import static io.concordkv.edge.spec.MethodScope.CLUSTER;
import static io.concordkv.edge.spec.ServingMembers.WITH_DATA;

import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.site.StandbyService;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.wire.BackupMessages;
import io.concordkv.inspection.InspectedKeyspace;
import io.concordkv.inspection.InspectionCalls;
import io.concordkv.inspection.MemberAnswers;
import io.concordkv.inspection.MemberSurvey;
import io.concordkv.node.Node;
import io.concordkv.proto.v1.DescribeRequest;
import io.concordkv.proto.v1.DescribeResponse;
import io.concordkv.proto.v1.DiagnoseRequest;
import io.concordkv.proto.v1.DiagnoseResponse;
import io.concordkv.proto.v1.InspectionGrpc;
import java.util.function.Consumer;
import java.util.function.Function;

/// Serves `Describe` and `Diagnose`. Both begin with the [LocalReport] of each member.
public final class DescriptionCalls implements InspectionCalls {
  private static final MethodSpec<DescribeRequest, DescribeResponse> DESCRIBE =
      MethodSpec.reads(InspectionGrpc.getDescribeMethod(), ROOT).in(CLUSTER).servedBy(WITH_DATA);

  private static final MethodSpec<DiagnoseRequest, DiagnoseResponse> DIAGNOSE =
      MethodSpec.reads(InspectionGrpc.getDiagnoseMethod(), ROOT).in(CLUSTER).servedBy(WITH_DATA);

  private static final int MAX_SHARDS = 1000;

  private final Node node;
  private final MemberSurvey survey;
  private final LocalReport local;

  public DescriptionCalls(Node node, MemberSurvey survey, LocalReport local) {
    this.node = node;
    this.survey = survey;
    this.local = local;
  }

  @Override
  public void bind(ServiceBuilder service, InspectedKeyspace keyspace) {
    service
        .unary(
            DESCRIBE,
            (request, call) -> withCluster(call, known -> describe(known, keyspace, request, call)))
        .unary(
            DIAGNOSE,
            (request, call) ->
                withCluster(call, known -> diagnose(known, keyspace, request, call)));
  }

  private void withCluster(UnaryCall<?> call, Consumer<KnownCluster> next) {
    call.attemptOnLoop(node.loop(), () -> next.accept(KnownCluster.of(node.shards())));
  }

  private void describe(
      KnownCluster known,
      InspectedKeyspace keyspace,
      DescribeRequest request,
      UnaryCall<DescribeResponse> call) {
    survey.askAll(
        keyspace,
        DescribeRequest.newBuilder().setSettingsOf(request.getSettingsOf()).build(),
        call,
        reply -> local.read(request.getSettingsOf() == node.id(), call, reply::done),
        all -> page(merge(known, all, part -> part), request));
  }

  private void diagnose(
      KnownCluster known,
      InspectedKeyspace keyspace,
      DiagnoseRequest request,
      UnaryCall<DiagnoseResponse> call) {
    var backups = BackupMessages.status(node.shards(), node.backups());
    var own = DescribeResponse.newBuilder().setRollbackFormat(node.upgrade().rollbackFormat());
    StandbyService.recentStatus(node.standby()).ifPresent(own::setPair);
    survey.askAll(
        keyspace,
        request,
        call,
        reply ->
            local.read(
                false,
                call,
                part ->
                    reply.done(
                        DiagnoseResponse.newBuilder()
                            .setCluster(part.toBuilder().setBackups(backups))
                            .build())),
        all ->
            ClusterDiagnosis.of(
                merge(known, all, DiagnoseResponse::getCluster).toBuilder()
                    .mergeFrom(own.build())
                    .setBackups(
                        BackupChecks.withGapCauses(
                            backups,
                            all.answers().stream()
                                .map(each -> each.answer().getCluster().getBackups())
                                .toList()))
                    .build()));
  }

  private static <A> DescribeResponse merge(
      KnownCluster known, MemberAnswers<A> all, Function<A, DescribeResponse> part) {
    return known.describe(
        all.answers().stream().map(each -> part.apply(each.answer())).toList(), all.silent());
  }

  private static DescribeResponse page(DescribeResponse whole, DescribeRequest request) {
    int limit = request.getLimit() <= 0 ? MAX_SHARDS : Math.min(request.getLimit(), MAX_SHARDS);
    var matching =
        whole.getShardsList().stream()
            .filter(shard -> Long.compareUnsigned(shard.getId(), request.getAfterShard()) > 0)
            .filter(shard ->
                request.getKeyspace().isEmpty()
                    || request.getKeyspace().equals(shard.getKeyspace()))
            .toList();
    return whole.toBuilder()
        .clearShards()
        .addAllShards(matching.subList(0, Math.min(limit, matching.size())))
        .setMore(matching.size() > limit)
        .build();
  }
}
