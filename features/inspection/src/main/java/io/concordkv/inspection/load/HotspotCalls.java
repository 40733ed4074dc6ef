package io.concordkv.inspection.load;

import static io.concordkv.edge.auth.CallPermission.ROOT;
import static io.concordkv.edge.spec.ServingMembers.WITH_DATA;

import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.wire.SlowCallRules;
import io.concordkv.inspection.InspectedKeyspace;
import io.concordkv.inspection.InspectionCalls;
import io.concordkv.inspection.MemberAnswers;
import io.concordkv.inspection.MemberSurvey;
import io.concordkv.proto.v1.HotKeysRequest;
import io.concordkv.proto.v1.HotKeysResponse;
import io.concordkv.proto.v1.InspectionGrpc;
import io.concordkv.proto.v1.SlowRequestsRequest;
import io.concordkv.proto.v1.SlowRequestsResponse;
import java.util.concurrent.TimeUnit;

/// `SlowRequests` and `HotKeys`.
public final class HotspotCalls implements InspectionCalls {
  private static final MethodSpec<SlowRequestsRequest, SlowRequestsResponse> SLOW_REQUESTS =
      MethodSpec.reads(InspectionGrpc.getSlowRequestsMethod(), ROOT).servedBy(WITH_DATA);
  private static final MethodSpec<HotKeysRequest, HotKeysResponse> HOT_KEYS =
      MethodSpec.reads(InspectionGrpc.getHotKeysMethod(), ROOT).servedBy(WITH_DATA);

  private final MemberSurvey survey;
  private final Hotspots hotspots;
  private final long thresholdMicros;

  public HotspotCalls(MemberSurvey survey, Hotspots hotspots, SlowCallRules rules) {
    this.survey = survey;
    this.hotspots = hotspots;
    thresholdMicros = TimeUnit.MICROSECONDS.convert(rules.call());
  }

  @Override
  public void bind(ServiceBuilder service, InspectedKeyspace keyspace) {
    var name = keyspace.keyspace();
    service.unary(
        SLOW_REQUESTS,
        (request, call) -> {
          var own = SlowRequestsResponse.newBuilder().addAllRequests(hotspots.slowRequests(name));
          survey.askAll(
              keyspace,
              request,
              call,
              reply -> reply.done(own.build()),
              all -> slowRequests(request, all));
        });
    service.unary(
        HOT_KEYS,
        (request, call) -> {
          var own = hotspots.hotKeys(name, request);
          survey.askAll(
              keyspace,
              request,
              call,
              reply -> reply.done(own),
              all -> {
                var parts = all.answers().stream().map(MemberAnswers.Answered::answer).toList();
                return HotKeySketch.sum(request, parts).addAllSilent(all.silent()).build();
              });
        });
  }

  private SlowRequestsResponse slowRequests(
      SlowRequestsRequest request, MemberAnswers<SlowRequestsResponse> all) {
    var requests =
        all.answers().stream()
            .flatMap(part ->
                part.answer().getRequestsList().stream()
                    .map(each ->
                        each.toBuilder().setMember(part.id()).setMemberName(part.name()).build()));
    return SlowRequestsResponse.newBuilder()
        .addAllRequests(SlowRequestRing.newest(requests, request.getLimit()))
        .setThresholdMicros(thresholdMicros)
        .addAllSilent(all.silent())
        .build();
  }
}
