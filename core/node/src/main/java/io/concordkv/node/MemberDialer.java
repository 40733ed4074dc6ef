package io.concordkv.node;

import io.concordkv.node.table.Member;
import io.concordkv.transport.Transport;
import java.util.List;

/// Opens the transport to the other members and keeps their addresses up to date.
public interface MemberDialer {
  /// @param directoryId random id of the data directory: distinguishes this node from an earlier
  ///   one that had the same member id and lost its data
  Transport dial(long self, long cluster, long directoryId);

  /// Reports the current members, and the removed ones to reject. On the loop, from the start.
  default void members(List<Member> members, List<Long> removed) {}
}
