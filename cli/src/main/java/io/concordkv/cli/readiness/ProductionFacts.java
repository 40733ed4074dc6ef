package io.concordkv.cli.readiness;

import io.concordkv.proto.v1.DiagnoseResponse;
import io.concordkv.proto.v1.MemberDescription;
import io.concordkv.proto.v1.PairStatus;
import io.concordkv.proto.v1.ShardDescription;
import java.util.List;

/// The state of a cluster that the checks judge. Each method but [#diagnosis] may call the cluster,
/// and throw a `ClientException`.
interface ProductionFacts {
  DiagnoseResponse diagnosis();

  /// All members. The report of each one that has responded includes its settings.
  List<MemberDescription> members();

  List<ShardDescription> shards();

  PairStatus pair();
}
