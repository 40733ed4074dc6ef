package io.concordkv.server.rpc;

import io.concordkv.node.table.Member;
import io.grpc.Metadata;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Describes the members that replicate a keyspace. Their shard stores only their ids.
public interface KeyspaceMembers {
  /// Returns `replicas` with names, and with client URLs that lead to the keyspace of the call.
  ///
  /// @param authority the host and port that the client called
  List<Member> describe(List<Member> replicas, Metadata headers, @Nullable String authority);
}
