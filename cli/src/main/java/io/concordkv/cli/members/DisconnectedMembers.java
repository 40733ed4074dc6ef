package io.concordkv.cli.members;

import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.etcdserverpb.Member;
import io.concordkv.proto.v1.Node;
import java.util.HashSet;
import java.util.List;

/// Finds the members that the cluster has no connection to. This class is internal.
public record DisconnectedMembers(ConcordClient client) {
  /// Returns none for etcd, which does not report its connections.
  public List<Member> among(List<Member> members) {
    var connected = new HashSet<Long>();
    try {
      client.placement().nodes().stream()
          .filter(Node::getConnected)
          .map(Node::getId)
          .forEach(connected::add);
      // Witnesses are no nodes.
      client.placement().shards().forEach(shard -> connected.addAll(shard.getCurrentVotersList()));
    } catch (ClientException.Rejected rejected) {
      if (rejected.isUnsupported()) {
        return List.of();
      }
      throw rejected;
    }
    return members.stream().filter(each -> !connected.contains(each.getID())).toList();
  }
}
