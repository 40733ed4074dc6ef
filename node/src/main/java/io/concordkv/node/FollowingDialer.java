package io.concordkv.node;

import io.concordkv.node.table.Member;
import io.concordkv.transport.Transport;
import java.util.List;

/// Reports changes of the default shard's tables, one of which is the shard map.
final class FollowingDialer implements MemberDialer {
  private final MemberDialer dialer;
  private final Runnable changed;

  FollowingDialer(MemberDialer dialer, Runnable changed) {
    this.dialer = dialer;
    this.changed = changed;
  }

  @Override
  public Transport dial(long self, long cluster, long directoryId) {
    return dialer.dial(self, cluster, directoryId);
  }

  @Override
  public void members(List<Member> members, List<Long> removed) {
    dialer.members(members, removed);
    changed.run();
  }
}
