package io.concordkv.node.members;

import io.concordkv.base.env.Clock;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.command.Command;
import io.concordkv.node.requests.PendingWrites;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.node.table.Member;
import java.time.Duration;

/// Publishes the name and the client URLs of this node through the log, until the member list
/// contains them.
public final class MemberPublication {
  private static final Duration RETRY = Duration.ofSeconds(1);

  private final Clock clock;
  private final ShardStateMachine shard;
  private final PendingWrites writes;
  private final Command.Publish publish;

  /// Whether the entry has been proposed at least once.
  private boolean tried;

  /// The time of the next attempt.
  private long retryNanos;

  public MemberPublication(
      Clock clock,
      ShardStateMachine shard,
      PendingWrites writes,
      MemberIdentity identity,
      Bootstrap bootstrap) {
    this.clock = clock;
    this.shard = shard;
    this.writes = writes;
    publish =
        new Command.Publish(
            identity.member(), bootstrap.name(), bootstrap.clientUrls(), identity.directoryId());
  }

  public boolean done() {
    Member known = shard.member(publish.member());
    return known != null
        && known.name().equals(publish.name())
        && known.clientUrls().equals(publish.clientUrls())
        && known.directoryId() == publish.directoryId();
  }

  /// Publishes if the member list is outdated and the last attempt is long enough ago.
  public void sweep() {
    long now = clock.nanos();
    if (done() || shard.wasRemoved(publish.member()) || (tried && now - retryNanos < 0)) {
      return;
    }
    tried = true;
    retryNanos = now + RETRY.toNanos();
    // The member list shows the success, not the reply.
    writes.submit(publish, () -> {}, _ -> {});
  }
}
