package io.concordkv.edge.spec;

import static io.concordkv.edge.spec.MethodTrait.CHECKS_KEYS;
import static io.concordkv.edge.spec.MethodTrait.REPORTS_KEYS;
import static io.concordkv.edge.spec.MethodTrait.RESERVES_ANSWER;

import io.concordkv.edge.auth.CallPermission;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.DeleteRangeResponse;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.PutResponse;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.TxnResponse;
import io.concordkv.proto.v1.BindKeyRequest;
import io.concordkv.proto.v1.BindKeyResponse;
import io.concordkv.proto.v1.KeyedKVGrpc;

/// The methods of `KeyedKV`. Its writes are those of [EtcdMethods], for an idempotency key.
public final class KeyedMethods {
  public static final MethodSpec<PutRequest, PutResponse> PUT =
      MethodSpec.writes(KeyedKVGrpc.getPutMethod(), CallPermission.CONTENT)
          .that(CHECKS_KEYS, RESERVES_ANSWER, REPORTS_KEYS);

  public static final MethodSpec<DeleteRangeRequest, DeleteRangeResponse> DELETE_RANGE =
      MethodSpec.writes(KeyedKVGrpc.getDeleteRangeMethod(), CallPermission.CONTENT)
          .that(CHECKS_KEYS, RESERVES_ANSWER, REPORTS_KEYS);

  public static final MethodSpec<TxnRequest, TxnResponse> TXN =
      MethodSpec.writes(KeyedKVGrpc.getTxnMethod(), CallPermission.CONTENT)
          .onlyIf(EtcdMethods.TXN::isWrite)
          .that(CHECKS_KEYS, RESERVES_ANSWER, REPORTS_KEYS)
          .audits("revision", "version");

  /// Members call it for each other.
  public static final MethodSpec<BindKeyRequest, BindKeyResponse> BIND_KEY =
      MethodSpec.writes(KeyedKVGrpc.getBindKeyMethod(), CallPermission.CONTENT)
          .that(CHECKS_KEYS)
          .at();

  private KeyedMethods() {}
}
