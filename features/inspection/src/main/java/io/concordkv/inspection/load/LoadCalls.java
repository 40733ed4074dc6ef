package io.concordkv.inspection.load;

import static io.concordkv.edge.auth.CallPermission.ROOT;
import static io.concordkv.edge.spec.MethodScope.CLUSTER;
import static io.concordkv.edge.spec.ServingMembers.WITH_DATA;

import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.inspection.InspectedKeyspace;
import io.concordkv.inspection.InspectionCalls;
import io.concordkv.inspection.MemberAnswers;
import io.concordkv.inspection.MemberSurvey;
import io.concordkv.proto.v1.EventsRequest;
import io.concordkv.proto.v1.EventsResponse;
import io.concordkv.proto.v1.InspectionGrpc;
import io.concordkv.proto.v1.MetricsRequest;
import io.concordkv.proto.v1.MetricsResponse;

/// `Metrics` and `Events`.
public final class LoadCalls implements InspectionCalls {
  private static final MethodSpec<MetricsRequest, MetricsResponse> METRICS =
      MethodSpec.reads(InspectionGrpc.getMetricsMethod(), ROOT).in(CLUSTER).servedBy(WITH_DATA);
  private static final MethodSpec<EventsRequest, EventsResponse> EVENTS =
      MethodSpec.reads(InspectionGrpc.getEventsMethod(), ROOT).in(CLUSTER).servedBy(WITH_DATA);

  private final MemberSurvey survey;
  private final LoadRecorder recorder;

  public LoadCalls(MemberSurvey survey, LoadRecorder recorder) {
    this.survey = survey;
    this.recorder = recorder;
  }

  @Override
  public void bind(ServiceBuilder service, InspectedKeyspace keyspace) {
    service.unary(
        METRICS,
        (request, call) ->
            survey.askAll(
                keyspace,
                request,
                call,
                reply -> call.attemptAside(() -> reply.done(recorder.read(request))),
                LoadCalls::metrics));
    service.unary(
        EVENTS,
        (request, call) ->
            survey.askAll(
                keyspace,
                request,
                call,
                reply -> reply.done(recorder.events().read(request)),
                all -> {
                  var parts = all.answers().stream().map(MemberAnswers.Answered::answer).toList();
                  return EventRing.ofCluster(request, parts).addAllSilent(all.silent()).build();
                }));
  }

  private static MetricsResponse metrics(MemberAnswers<MetricsResponse> all) {
    var parts = all.answers().stream().map(LoadCalls::named).toList();
    return LoadSums.ofCluster(parts).addAllSilent(all.silent()).build();
  }

  private static MetricsResponse named(MemberAnswers.Answered<MetricsResponse> part) {
    var named = part.answer().toBuilder();
    named.getMembersBuilderList().forEach(member -> member.setName(part.name()));
    return named.build();
  }
}
