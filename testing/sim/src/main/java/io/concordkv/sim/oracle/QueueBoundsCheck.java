package io.concordkv.sim.oracle;

import io.concordkv.node.HostedShard;
import io.concordkv.node.api.NodeBacklog;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.raft.RaftBacklog;
import io.concordkv.raft.RaftStatus;
import io.concordkv.raft.Role;
import io.concordkv.sim.violation.Violation;
import java.util.HashMap;

/// Checks I18: the queues of a node stay within the limits of its settings at all times.
public final class QueueBoundsCheck {
  /// Size of the largest entry of a simulated client or configuration, in bytes.
  private static final long LARGEST_ENTRY = 4096;

  /// The same for a change of the shard map, which has a row for each of many shards.
  private static final long LARGEST_MAP_CHANGE = 16_384;

  private final NodeConfig config;
  private final long largestEntry;

  /// Steps of transactions wait in a queue of their own, so that writes of clients cannot starve
  /// them.
  private final int writeQueues;

  private final HashMap<String, Last> last = new HashMap<>();

  /// The state of a node at the last look.
  ///
  /// @param inherited the uncommitted bytes at the start of its term as a leader
  private record Last(Object life, RaftStatus status, RaftBacklog raft, long inherited) {}

  /// @param keyspaces whether the cluster has keyspaces
  public QueueBoundsCheck(NodeConfig config, boolean keyspaces) {
    this.config = config;
    largestEntry = keyspaces ? LARGEST_MAP_CHANGE : LARGEST_ENTRY;
    writeQueues = keyspaces ? 2 : 1;
  }

  /// Checks a node. Call this after every event of its loop.
  public void look(String name, HostedShard node) {
    look(name, node, node.replica().status());
  }

  /// The same for a caller that has the node's present status.
  public void look(String name, HostedShard node, RaftStatus now) {
    look(name, node, now, node.backlog());
  }

  void look(String name, Object life, RaftStatus now, NodeBacklog backlog) {
    var seen = last.get(name);
    var before = seen != null && seen.life.equals(life) ? seen : null;
    boolean reigns =
        before != null
            && before.status.role() == Role.LEADER
            && before.status.hardState().term() == now.hardState().term();
    long inherited = before != null && reigns ? before.inherited : backlog.raft().uncommitted();
    last.put(name, new Last(life, now, backlog.raft(), inherited));

    int pending = config.maxPending();
    var raft = config.raft();
    boolean within =
        backlog.writes() <= writeQueues * pending
            && backlog.unsent() <= pending
            && backlog.reads() <= pending
            && backlog.questions() <= pending
            && backlog.raft().appends() <= raft.maxInflightMessages()
            // An append may start while at least one byte is free.
            && backlog.raft().bytes()
                <= raft.maxInflightBytes() + raft.maxAppendBytes() + largestEntry
            && backlog.raft().uncommitted()
                <= Math.max(inherited, raft.maxUncommittedBytes()) + largestEntry
            && !(before != null && takesWhileFull(before, now, backlog.raft()));
    Violation.unless(
        within,
        "I18 bounded",
        () ->
            name + " has " + backlog + " at " + now + " with room for " + pending + " and " + raft);
  }

  /// Whether a follower took entries although its apply queue was full before and after the event.
  private boolean takesWhileFull(Last before, RaftStatus now, RaftBacklog backlog) {
    return full(before.status, before.raft)
        && full(now, backlog)
        && before.status.role() == Role.FOLLOWER
        && now.role() == Role.FOLLOWER
        && before.status.applied() == now.applied()
        && before.status.last().index() < now.last().index();
  }

  private boolean full(RaftStatus status, RaftBacklog backlog) {
    return backlog.waiting() >= config.raft().maxWaitingBytes()
        && status.hardState().committed() >= backlog.needed();
  }
}
