package io.concordkv.replica.memory;

import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryCharge;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.raft.Entry;
import io.concordkv.raft.Message;
import io.concordkv.raft.consensus.RaftNode;
import java.util.LinkedHashSet;

/// Limits the Raft entries that all groups of a loop keep in memory.
///
/// | entries | beyond their limit |
/// |---|---|
/// | applied, for slow followers | the group that was idle longest drops its oldest ones |
/// | committed and not applied | followers drop appends, and their leaders slow down |
/// | these, and uncommitted ones of leaders | leaders refuse proposals |
///
/// Followers ignore the uncommitted entries of their node. Otherwise two nodes could each wait for
/// the other one to accept them. A group with very few entries continues beyond the limits.
public final class LogMemory {
  private final MemoryCharge charge;
  private final long maxAppliedBytes;
  private final long maxUnappliedBytes;

  /// The groups with applied entries, the one that applied last at the end.
  private final LinkedHashSet<Group> byActivity = new LinkedHashSet<>();

  /// The size of the applied entries that all groups keep for slow followers.
  private long appliedBytes;

  /// The size of the entries that are committed and not yet applied.
  private long committedBytes;

  /// The size of the entries that are not yet committed.
  private long uncommittedBytes;

  /// The number of groups that share the limits.
  private int groups;

  public LogMemory(MemoryBudget budget) {
    charge = new MemoryCharge(budget, MemoryUse.LOG);
    maxAppliedBytes = budget.guaranteedBytes(MemoryUse.LOG);
    maxUnappliedBytes = budget.limitBytes(MemoryUse.LOG) - maxAppliedBytes;
  }

  /// The size of the entries that are not yet applied.
  public long unappliedBytes() {
    return committedBytes + uncommittedBytes;
  }

  public Group add(RaftNode raft, CatchUpWindow window) {
    groups++;
    return new Group(raft, window);
  }

  /// The part of one group.
  public final class Group {
    private final RaftNode raft;
    private final CatchUpWindow window;

    /// The counted bytes of this group's applied entries in memory.
    private long applied;

    /// The counted bytes of its committed entries that are not yet applied.
    private long committed;

    /// The counted bytes of its uncommitted entries.
    private long uncommitted;

    private boolean closed;

    private Group(RaftNode raft, CatchUpWindow window) {
      this.raft = raft;
      this.window = window;
    }

    /// Whether the leader may append a command of `bytes`. It counts from now on.
    public boolean admits(long bytes) {
      if (unappliedBytes() >= maxUnappliedBytes && !isSmall(bytes)) {
        return false;
      }
      uncommitted += bytes;
      uncommittedBytes += bytes;
      return true;
    }

    /// Whether Raft may get `message`. Entries that a new state waits for always pass.
    public boolean admits(Message message) {
      if (!(message instanceof Message.Append append) || append.entries().isEmpty()) {
        return true;
      }
      return committedBytes < maxUnappliedBytes / 2
          || raft.status().hardState().committed() < raft.backlog().needed()
          || isSmall(append.entries().stream().mapToLong(Entry::bytes).sum());
    }

    private boolean isSmall(long bytes) {
      return committed + uncommitted + bytes <= maxUnappliedBytes / 4 / groups;
    }

    /// Counts the entries that are not applied.
    public void countUnapplied() {
      if (!closed) {
        var backlog = raft.backlog();
        setUnapplied(backlog.waiting(), backlog.uncommitted());
      }
    }

    private void setUnapplied(long nowCommitted, long nowUncommitted) {
      committedBytes += nowCommitted - committed;
      uncommittedBytes += nowUncommitted - uncommitted;
      committed = nowCommitted;
      uncommitted = nowUncommitted;
      charge.set(appliedBytes + unappliedBytes());
    }

    /// Counts the applied entries after a change of the window. Any group may have to drop some.
    public void countApplied() {
      if (closed) {
        return;
      }
      byActivity.addLast(this);
      setApplied(window.bytes());
      while (appliedBytes > maxAppliedBytes) {
        var idlest = byActivity.getFirst();
        idlest.raft.trim(idlest.window.drop(appliedBytes - maxAppliedBytes));
        idlest.setApplied(idlest.window.bytes());
      }
    }

    private void setApplied(long now) {
      appliedBytes += now - applied;
      applied = now;
      if (now == 0) {
        byActivity.remove(this);
      }
    }

    public void close() {
      if (!closed) {
        closed = true;
        groups--;
        setApplied(0);
        setUnapplied(0, 0);
      }
    }
  }
}
