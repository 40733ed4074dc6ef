package io.concordkv.cli.readiness;

import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.v1.DescribeRequest;
import io.concordkv.proto.v1.DescribeResponse;
import io.concordkv.proto.v1.DiagnoseResponse;
import io.concordkv.proto.v1.MemberDescription;
import io.concordkv.proto.v1.PairStatus;
import io.concordkv.proto.v1.ShardDescription;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/// Reads the facts from a running cluster, when a check needs them. It changes nothing.
final class AskedCluster implements ProductionFacts {
  private final DiagnoseResponse diagnosis;
  private final ClientOptions options;
  private final Function<ClientOptions, ConcordClient> clients;
  private List<MemberDescription> members = List.of();
  private List<ShardDescription> shards = List.of();

  AskedCluster(
      DiagnoseResponse diagnosis,
      ClientOptions options,
      Function<ClientOptions, ConcordClient> clients) {
    this.diagnosis = diagnosis;
    this.options = options;
    this.clients = clients;
  }

  @Override
  public DiagnoseResponse diagnosis() {
    return diagnosis;
  }

  @Override
  public List<MemberDescription> members() {
    if (members.isEmpty()) {
      members = diagnosis.getCluster().getMembersList().stream().map(this::withSettings).toList();
    }
    return members;
  }

  private MemberDescription withSettings(MemberDescription member) {
    if (!member.hasReport()) {
      return member;
    }
    return describe(DescribeRequest.newBuilder().setSettingsOf(member.getId()).setLimit(1))
        .getMembersList()
        .stream()
        .filter(each -> each.getId() == member.getId())
        .findAny()
        .orElseGet(() -> member.toBuilder().clearReport().build());
  }

  @Override
  public List<ShardDescription> shards() {
    if (shards.isEmpty()) {
      var page = describe(DescribeRequest.newBuilder());
      var all = new ArrayList<>(page.getShardsList());
      while (page.getMore()) {
        page = describe(DescribeRequest.newBuilder().setAfterShard(all.getLast().getId()));
        all.addAll(page.getShardsList());
      }
      shards = all;
    }
    return shards;
  }

  private DescribeResponse describe(DescribeRequest.Builder request) {
    return clients.apply(options).inspection().describe(request.build());
  }

  @Override
  public PairStatus pair() {
    return clients.apply(options).standby().status();
  }
}
