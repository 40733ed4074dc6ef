package io.concordkv.inspection.clients;

import static io.concordkv.edge.auth.CallPermission.ROOT;
import static io.concordkv.edge.spec.MethodScope.CLUSTER;
import static io.concordkv.edge.spec.ServingMembers.WITH_DATA;

import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.clients.ClientConnection;
import io.concordkv.edge.clients.ClientConnections;
import io.concordkv.edge.keyspace.KnownMembers;
import io.concordkv.edge.secure.PassedClient;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.inspection.InspectedKeyspace;
import io.concordkv.inspection.InspectionCalls;
import io.concordkv.inspection.MemberSurvey;
import io.concordkv.proto.v1.ClientIdentity;
import io.concordkv.proto.v1.CloseConnectionRequest;
import io.concordkv.proto.v1.CloseConnectionResponse;
import io.concordkv.proto.v1.ConnectionState;
import io.concordkv.proto.v1.InspectionGrpc;
import io.concordkv.proto.v1.ListConnectionsRequest;
import io.concordkv.proto.v1.ListConnectionsResponse;
import io.grpc.Status;
import java.util.Comparator;

/// Serves `ListConnections` and `CloseConnection`. A connection belongs to no keyspace, so they are
/// for the root of the cluster.
public final class ConnectionCalls implements InspectionCalls {
  private static final MethodSpec<ListConnectionsRequest, ListConnectionsResponse> LIST =
      MethodSpec.reads(InspectionGrpc.getListConnectionsMethod(), ROOT)
          .in(CLUSTER)
          .servedBy(WITH_DATA);

  private static final MethodSpec<CloseConnectionRequest, CloseConnectionResponse> CLOSE =
      MethodSpec.writes(InspectionGrpc.getCloseConnectionMethod(), ROOT)
          .in(CLUSTER)
          .servedBy(WITH_DATA)
          .audits("id");

  /// The memory of a row of the page, with the longest texts.
  private static final int ROW_BYTES = 1024;

  private static final Status NO_ID =
      Status.INVALID_ARGUMENT.withDescription(
          "concordkv: this is not the id of a connection: copy one from the list of connections");

  private static final Status NO_CONNECTION =
      Status.NOT_FOUND.withDescription("concordkv: the connection is closed already");

  private final long self;
  private final MemberSurvey survey;
  private final KnownMembers members;
  private final ClientConnections open;

  /// @param self the id of this member
  public ConnectionCalls(
      long self, MemberSurvey survey, KnownMembers members, ClientConnections open) {
    this.self = self;
    this.survey = survey;
    this.members = members;
    this.open = open;
  }

  @Override
  public void bind(ServiceBuilder service, InspectedKeyspace keyspace) {
    service
        .unary(LIST, (request, call) -> list(keyspace, request, call))
        .unary(CLOSE, (request, call) -> close(keyspace, request, call));
  }

  private void list(
      InspectedKeyspace keyspace,
      ListConnectionsRequest request,
      UnaryCall<ListConnectionsResponse> call) {
    var memory = keyspace.memory().answers().open();
    call.whenSent(memory::close);
    long bytes = (long) ROW_BYTES * Math.min(FirstRows.MAX_ROWS, open.all().size());
    if (!memory.tryAdd(bytes)) {
      call.fail(ErrorStatuses.of(keyspace.memory().answers().refusal(bytes)));
      return;
    }
    survey.askAll(
        keyspace,
        request,
        call,
        reply -> call.attemptAside(() -> reply.done(listHere(request))),
        all -> {
          var page = page(request);
          var answer = ListConnectionsResponse.newBuilder().addAllSilent(all.silent());
          for (var member : all.answers()) {
            var part = member.answer();
            part.getConnectionsList().forEach(page::add);
            answer
                .setTotal(answer.getTotal() + part.getTotal())
                .setMore(answer.getMore() || part.getMore());
          }
          return answer
              .addAllConnections(page.rows())
              .setMore(answer.getMore() || page.more())
              .build();
        });
  }

  private static FirstRows<ConnectionState> page(ListConnectionsRequest request) {
    Comparator<ConnectionState> first =
        switch (request.getOrder()) {
          case STREAMS, UNRECOGNIZED ->
              Comparator.comparingInt(ConnectionState::getStreams).reversed();
          case CALLS -> Comparator.comparingLong(ConnectionState::getCalls).reversed();
          case AGE -> (_, _) -> 0;
        };
    return new FirstRows<>(
        first
            .thenComparingLong(ConnectionState::getStartedUnixMillis)
            .thenComparing(ConnectionState::getId),
        request.hasAfter() ? request.getAfter() : null,
        request.getLimit());
  }

  private ListConnectionsResponse listHere(ListConnectionsRequest request) {
    var filter = new TextFilter(request.getContains());
    var page = page(request);
    long total = 0;
    for (var connection : open.all()) {
      var row = describe(connection);
      if (filter.matches(row.getClient())) {
        total++;
        page.add(row);
      }
    }
    return ListConnectionsResponse.newBuilder()
        .addAllConnections(page.rows())
        .setMore(page.more())
        .setTotal(total)
        .build();
  }

  private ConnectionState describe(ClientConnection connection) {
    return ConnectionState.newBuilder()
        .setId(ClientIds.of(self, connection.number()))
        .setClient(
            ClientIdentity.newBuilder()
                .setAddress(PassedClient.textOf(connection.address()))
                .setUser(ClientConnection.shortened(connection.user()))
                .setUserAgent(connection.userAgent()))
        .setMember(members.nameOf(self))
        .setFromMember(connection.member() == 0 ? "" : members.nameOf(connection.member()))
        .setProtocol(connection.protocol())
        .setTls(connection.secure())
        .setStartedUnixMillis(connection.startedMillis())
        .setAgeMillis(Math.max(0, System.currentTimeMillis() - connection.startedMillis()))
        .setStreams(connection.streams())
        .setCalls(connection.calls())
        .build();
  }

  private void close(
      InspectedKeyspace keyspace,
      CloseConnectionRequest request,
      UnaryCall<CloseConnectionResponse> call) {
    var id = ClientIds.parse(request.getId());
    if (id.length != 2 || id[0] == 0) {
      call.fail(NO_ID);
      return;
    }
    survey.askOne(
        id[0],
        keyspace,
        request,
        call,
        reply -> {
          var connection = open.find(id[1]);
          if (connection == null) {
            call.fail(NO_CONNECTION);
            return;
          }
          if (connection.equals(ClientConnection.of(call.attributes()))) {
            call.whenSent(connection::close);
          } else {
            connection.close();
          }
          reply.done(CloseConnectionResponse.getDefaultInstance());
        });
  }
}
