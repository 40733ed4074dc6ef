package io.concordkv.inspection.keys;

import static io.concordkv.edge.auth.CallPermission.CONTENT;
import static io.concordkv.edge.spec.MethodTrait.CHECKS_KEYS;
import static io.concordkv.edge.spec.MethodTrait.RESERVES_ANSWER;
import static io.concordkv.edge.spec.ServingMembers.WITH_DATA;

import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.wire.AnswerHeaders;
import io.concordkv.edge.wire.BrowseMessages;
import io.concordkv.edge.wire.UsageMessages;
import io.concordkv.inspection.InspectedKeyspace;
import io.concordkv.inspection.InspectionCalls;
import io.concordkv.mvcc.browse.BrowsePage;
import io.concordkv.node.EtcdStore;
import io.concordkv.proto.v1.InspectionGrpc;
import io.concordkv.proto.v1.KeyHistoryRequest;
import io.concordkv.proto.v1.KeyHistoryResponse;
import io.concordkv.proto.v1.ListKeysRequest;
import io.concordkv.proto.v1.ListKeysResponse;
import io.concordkv.proto.v1.ScanUsageRequest;
import io.concordkv.proto.v1.ScanUsageResponse;
import java.util.Objects;

/// Serves `ListKeys`, `KeyHistory` and `ScanUsage`. The node checks them as the equal range.
public final class BrowseCalls implements InspectionCalls {
  private static final MethodSpec<ListKeysRequest, ListKeysResponse> LIST_KEYS =
      MethodSpec.reads(InspectionGrpc.getListKeysMethod(), CONTENT)
          .servedBy(WITH_DATA, ListKeysRequest::getSerializable)
          .that(CHECKS_KEYS, RESERVES_ANSWER)
          .audits("prefix", "revision");

  private static final MethodSpec<KeyHistoryRequest, KeyHistoryResponse> KEY_HISTORY =
      MethodSpec.reads(InspectionGrpc.getKeyHistoryMethod(), CONTENT)
          .servedBy(WITH_DATA, KeyHistoryRequest::getSerializable)
          .that(CHECKS_KEYS, RESERVES_ANSWER)
          .audits("revision");

  private static final MethodSpec<ScanUsageRequest, ScanUsageResponse> SCAN_USAGE =
      MethodSpec.reads(InspectionGrpc.getScanUsageMethod(), CONTENT)
          .that(CHECKS_KEYS, RESERVES_ANSWER)
          .audits("prefix");

  @Override
  public void bind(ServiceBuilder service, InspectedKeyspace keyspace) {
    var sharded = keyspace.sharded();
    if (sharded != null) {
      service
          .unary(LIST_KEYS, sharded::listKeys)
          .unary(KEY_HISTORY, sharded::keyHistory)
          .unary(SCAN_USAGE, sharded::scanUsage);
      return;
    }
    var store = Objects.requireNonNull(keyspace.replica());
    service
        .unary(LIST_KEYS, (request, call) -> listKeys(store, request, call))
        .unary(KEY_HISTORY, (request, call) -> keyHistory(store, request, call))
        .unary(SCAN_USAGE, (request, call) -> scanUsage(store, request, call));
  }

  private static void scanUsage(
      EtcdStore store, ScanUsageRequest request, UnaryCall<ScanUsageResponse> call) {
    store.browse(
        UsageMessages.query(request),
        false,
        call.reply(page ->
            UsageMessages.answer(
                AnswerHeaders.of(page.header()), request, (BrowsePage.Usage) page.value())));
  }

  private static void listKeys(
      EtcdStore store, ListKeysRequest request, UnaryCall<ListKeysResponse> call) {
    store.browse(
        BrowseMessages.query(request),
        request.getSerializable(),
        call.reply(page ->
            BrowseMessages.answer(
                AnswerHeaders.of(page.header()), (BrowsePage.Listing) page.value())));
  }

  private static void keyHistory(
      EtcdStore store, KeyHistoryRequest request, UnaryCall<KeyHistoryResponse> call) {
    store.browse(
        BrowseMessages.query(request),
        request.getSerializable(),
        call.reply(page ->
            BrowseMessages.answer(
                AnswerHeaders.of(page.header()), (BrowsePage.Versions) page.value())));
  }
}
