package io.concordkv.inspection.transactions;

import static io.concordkv.edge.auth.CallPermission.ROOT;
import static io.concordkv.edge.spec.MethodScope.CLUSTER;
import static io.concordkv.edge.spec.ServingMembers.WITH_DATA;

import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.keyspace.HostedKeyspaces;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.store.StoreGateway;
import io.concordkv.inspection.InspectedKeyspace;
import io.concordkv.inspection.InspectionCalls;
import io.concordkv.inspection.MemberAnswers;
import io.concordkv.inspection.MemberSurvey;
import io.concordkv.node.api.Reply;
import io.concordkv.node.transaction.Transactions;
import io.concordkv.proto.v1.InspectionGrpc;
import io.concordkv.proto.v1.ListOpenTransactionsRequest;
import io.concordkv.proto.v1.ListOpenTransactionsResponse;
import io.concordkv.proto.v1.OpenTransaction;
import java.util.Comparator;

/// Serves `ListOpenTransactions`. Each member knows the locks of the shards that it leads.
public final class OpenTransactionCalls implements InspectionCalls {
  private static final MethodSpec<ListOpenTransactionsRequest, ListOpenTransactionsResponse> LIST =
      MethodSpec.reads(InspectionGrpc.getListOpenTransactionsMethod(), ROOT)
          .in(CLUSTER)
          .servedBy(WITH_DATA);

  private static final int MAX_ENTRIES = 1000;

  /// Keeps the response of a member below [MemberSurvey#MAX_ANSWER_BYTES].
  private static final int MAX_KEY_BYTES = 256;

  private final Transactions transactions;
  private final HostedKeyspaces keyspaces;
  private final MemberSurvey survey;

  public OpenTransactionCalls(
      Transactions transactions, HostedKeyspaces keyspaces, MemberSurvey survey) {
    this.transactions = transactions;
    this.keyspaces = keyspaces;
    this.survey = survey;
  }

  @Override
  public void bind(ServiceBuilder service, InspectedKeyspace keyspace) {
    service.unary(
        LIST,
        (request, call) ->
            survey.askAll(keyspace, request, call, this::local, OpenTransactionCalls::merge));
  }

  private void local(Reply<ListOpenTransactionsResponse> reply) {
    transactions.list(
        Reply.from(
            open ->
                reply.done(
                    ListOpenTransactionsResponse.newBuilder()
                        .addAllTransactions(
                            open.stream()
                                .map(each -> StoreGateway.message(each, keyspaces, MAX_KEY_BYTES))
                                .toList())
                        .build()),
            reply::failed));
  }

  private static ListOpenTransactionsResponse merge(
      MemberAnswers<ListOpenTransactionsResponse> all) {
    var oldest =
        all.answers().stream()
            .flatMap(member -> member.answer().getTransactionsList().stream())
            .sorted(Comparator.comparingLong(OpenTransaction::getAgeMillis).reversed())
            .limit(MAX_ENTRIES)
            .toList();
    return ListOpenTransactionsResponse.newBuilder()
        .addAllTransactions(oldest)
        .setMore(oldest.size() == MAX_ENTRIES)
        .addAllSilent(all.silent())
        .build();
  }
}
