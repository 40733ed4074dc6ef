package io.concordkv.inspection.clients;

import static io.concordkv.edge.auth.CallPermission.ROOT;
import static io.concordkv.edge.spec.ServingMembers.WITH_DATA;

import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.clients.OpenWatches;
import io.concordkv.edge.keyspace.KnownMembers;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.inspection.InspectedKeyspace;
import io.concordkv.inspection.InspectionCalls;
import io.concordkv.inspection.MemberSurvey;
import io.concordkv.node.LocalShards;
import io.concordkv.proto.v1.CancelWatchRequest;
import io.concordkv.proto.v1.CancelWatchResponse;
import io.concordkv.proto.v1.InspectionGrpc;
import io.concordkv.proto.v1.ListWatchersRequest;
import io.concordkv.proto.v1.ListWatchersResponse;
import io.grpc.Status;

/// Serves `ListWatchers` and `CancelWatch` for the root of the selected keyspace.
public final class WatcherCalls implements InspectionCalls {
  private static final MethodSpec<ListWatchersRequest, ListWatchersResponse> LIST =
      MethodSpec.reads(InspectionGrpc.getListWatchersMethod(), ROOT).servedBy(WITH_DATA);

  private static final MethodSpec<CancelWatchRequest, CancelWatchResponse> CANCEL =
      MethodSpec.writes(InspectionGrpc.getCancelWatchMethod(), ROOT)
          .servedBy(WITH_DATA)
          .audits("id");

  private static final String REASON = "concordkv: an operator has cancelled the watch";

  private static final Status NO_ID =
      Status.INVALID_ARGUMENT.withDescription(
          "concordkv: this is not the id of a watch: copy one from the list of watchers");

  private static final Status NO_WATCH =
      Status.NOT_FOUND.withDescription(
          "concordkv: the watch has ended, or it belongs to another keyspace");

  private final LocalShards shards;
  private final MemberSurvey survey;
  private final KnownMembers members;
  private final OpenWatches open;

  public WatcherCalls(
      LocalShards shards, MemberSurvey survey, KnownMembers members, OpenWatches open) {
    this.shards = shards;
    this.survey = survey;
    this.members = members;
    this.open = open;
  }

  @Override
  public void bind(ServiceBuilder service, InspectedKeyspace keyspace) {
    service
        .unary(LIST, (request, call) -> list(keyspace, request, call))
        .unary(CANCEL, (request, call) -> cancel(keyspace, request, call));
  }

  private void list(
      InspectedKeyspace keyspace,
      ListWatchersRequest request,
      UnaryCall<ListWatchersResponse> call) {
    // A group that is small on each member may be the largest of all.
    var whole =
        request.getGroupBy() == ListWatchersRequest.Grouping.NONE
            ? request
            : request.toBuilder().clearLimit().build();
    survey.askAll(
        keyspace,
        whole,
        call,
        reply -> {
          var memory = keyspace.memory().answers().open();
          call.whenSent(memory::close);
          var list = new WatcherList(whole);
          var walk = new WatcherWalk(open, keyspace, shards.member(), members, list, memory);
          walk(walk, call, () -> reply.done(list.answer().build()));
        },
        all -> {
          var list = new WatcherList(request);
          all.answers().forEach(member -> list.add(member.answer()));
          return list.answer().addAllSilent(all.silent()).build();
        });
  }

  /// `finish` runs on a virtual thread, because it sorts all groups.
  private void walk(WatcherWalk walk, UnaryCall<?> call, Runnable finish) {
    call.attemptOnLoop(
        shards.loop(),
        () -> {
          if (walk.step()) {
            call.attemptAside(finish);
          } else if (!call.ended()) {
            walk(walk, call, finish);
          }
        });
  }

  private void cancel(
      InspectedKeyspace keyspace, CancelWatchRequest request, UnaryCall<CancelWatchResponse> call) {
    var id = ClientIds.parse(request.getId());
    if (id.length != 3 || id[0] == 0) {
      call.fail(NO_ID);
      return;
    }
    survey.askOne(
        id[0],
        keyspace,
        request,
        call,
        reply ->
            call.attemptOnLoop(
                shards.loop(),
                () -> {
                  var stream = open.find(id[1]);
                  if (stream != null
                      && WatcherWalk.isIn(stream, keyspace)
                      && stream.handle().evict(id[2], REASON)) {
                    reply.done(CancelWatchResponse.getDefaultInstance());
                  } else {
                    call.fail(NO_WATCH);
                  }
                }));
  }
}
