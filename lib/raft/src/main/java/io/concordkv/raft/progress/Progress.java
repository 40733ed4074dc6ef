package io.concordkv.raft.progress;

import io.concordkv.base.Check;

/// The replication progress of one follower.
///
/// Invariants:
/// 1. `match < next`.
/// 2. `match` never decreases, except in [#lose]: a stale or reordered reply changes nothing.
/// 3. A follower that is [#lost()] counts in no quorum, whatever its match index.
public final class Progress {
  /// How the follower receives the log.
  public enum State {
    /// The matching position is unknown: the leader sends one append at a time.
    PROBE,
    /// The logs match: the leader sends appends ahead of the replies.
    REPLICATE,
    /// The follower needs entries that are trimmed and receives a snapshot: no appends.
    SNAPSHOT
  }

  private final long member;
  private final Inflights inflights;
  private final AckDelay delay = new AckDelay();

  /// The highest index up to which the follower's log is known to equal the leader's. It decreases
  /// only if the follower reports a loss.
  private long match;

  /// The index of the next entry to send. It is always greater than `match`.
  private long next;

  /// The highest commit index that the follower can have learned from the sent messages.
  private long sentCommit;

  /// The index of the snapshot that is being sent, or 0 in the other states.
  private long pendingSnapshot;

  /// How entries are sent: one probe at a time, as a stream, or not at all during a snapshot.
  private State state = State.PROBE;

  /// Whether a probe waits for its response. Only the state `PROBE` uses it.
  private boolean paused;

  /// Whether an append is due even without entries.
  private boolean nudged;

  /// Whether [#takeRepair] has been granted in this tick.
  private boolean repairUsed;

  /// Whether the follower has sent a message since the last check of the quorum.
  private boolean active;

  /// The nonce of the loss that the follower has reported, or 0. While there is one, its `match`
  /// counts for no quorum.
  private long lossNonce;

  /// The index below which a message of the follower may predate its loss.
  private long barrier;

  public Progress(long member, long next, Inflights inflights) {
    this.member = member;
    this.next = next;
    this.inflights = inflights;
  }

  public long member() {
    return member;
  }

  public long match() {
    return match;
  }

  public long next() {
    return next;
  }

  public State state() {
    return state;
  }

  /// Whether the follower was heard from in the current interval.
  public boolean active() {
    return active;
  }

  public void heard() {
    active = true;
  }

  /// Starts a new interval for [#active()].
  public void listen() {
    active = false;
  }

  /// The index that counts in a quorum.
  public long counted() {
    return lost() ? 0 : match;
  }

  /// The newest commit index sent to the follower. Saves messages; it may not have arrived.
  public long sentCommit() {
    return sentCommit;
  }

  /// Whether nothing may be sent until the follower responds.
  public boolean paused() {
    return switch (state) {
      case PROBE -> paused;
      case REPLICATE -> inflights.full();
      case SNAPSHOT -> true;
    };
  }

  public boolean idle() {
    return inflights.count() == 0;
  }

  public AckDelay delay() {
    return delay;
  }

  /// The unanswered appends.
  public Inflights underWay() {
    return inflights;
  }

  /// Records an append with `count` entries from `next` on and a size of `bytes`.
  public void sent(int count, long bytes, long commit) {
    switch (state) {
      case PROBE -> paused = true;
      case REPLICATE -> {
        if (count > 0) {
          next += count;
          inflights.add(next - 1, bytes);
        }
      }
      case SNAPSHOT -> throw new AssertionError("no append is sent during a snapshot transfer");
    }
    nudged = false;
    sentCommit = Math.max(sentCommit, Math.min(commit, next - 1));
  }

  /// The follower responded to a heartbeat, so lost messages may be sent again.
  public void nudge() {
    paused = false;
    nudged = true;
  }

  /// Returns true once in each tick. Under load, most replies to read rounds find appends in
  /// flight, and few of those are lost.
  public boolean takeRepair() {
    boolean allowed = !repairUsed;
    repairUsed = true;
    return allowed;
  }

  /// Starts a new tick for [#takeRepair()].
  public void allowRepair() {
    repairUsed = false;
  }

  /// Whether an append is due even without entries.
  public boolean nudged() {
    return nudged;
  }

  /// The follower has all entries up to `index`. Returns whether that is new. `trimmed` is the last
  /// index that the leader's log no longer holds.
  public boolean accepted(long index, long trimmed) {
    boolean advanced = index > match;
    if (advanced) {
      match = index;
      next = Math.max(next, index + 1);
    }
    switch (state) {
      case PROBE -> {
        if (index == match) {
          replicate();
          return true;
        }
      }
      case REPLICATE -> inflights.arrived(index);
      case SNAPSHOT -> {
        if (match >= trimmed) {
          replicate();
          return true;
        }
      }
    }
    return advanced;
  }

  /// The follower refused an append after `rejected`; its log may match at `hint`. Returns false if
  /// the reply is stale.
  public boolean refused(long rejected, long hint) {
    switch (state) {
      case REPLICATE -> {
        if (rejected <= match) {
          return false;
        }
        probe(match + 1);
      }
      case PROBE -> {
        if (rejected != next - 1) {
          return false;
        }
        next = Math.max(Math.min(rejected, hint + 1), match + 1);
        paused = false;
      }
      case SNAPSHOT -> {
        return false;
      }
    }
    return true;
  }

  /// A message was lost: probe the follower again.
  public void unreachable() {
    if (state == State.REPLICATE) {
      probe(match + 1);
    }
  }

  public void snapshot(long index) {
    state = State.SNAPSHOT;
    pendingSnapshot = index;
    inflights.clear();
  }

  /// The snapshot was delivered or failed. The leader probes the follower once it hears from it.
  public void snapshotEnded(boolean delivered) {
    if (state == State.SNAPSHOT) {
      probe(delivered ? Math.max(match, pendingSnapshot) + 1 : match + 1);
      paused = true;
    }
  }

  /// The follower reports that it may have lost acknowledged entries. A later message with an index
  /// below `barrier` may predate the loss, because the barrier did not exist then.
  public void lose(long nonce, long barrier) {
    Check.that(nonce != 0, "the nonce of a loss is not 0");
    this.lossNonce = nonce;
    this.barrier = barrier;
  }

  public boolean lost() {
    return lossNonce != 0;
  }

  public long lossNonce() {
    return lossNonce;
  }

  public long barrier() {
    return barrier;
  }

  /// A lost follower may have everything up to `index` and needs the rest again. The next append
  /// waits for a reply, unless `more`.
  public void rewind(long index, long trimmed, boolean more) {
    match = Math.min(match, index);
    if (state != State.SNAPSHOT || index >= trimmed) {
      probe(index + 1);
      paused = !more;
    }
  }

  /// The follower acknowledged an entry at or behind the barrier: it has everything again.
  public void found() {
    lossNonce = 0;
  }

  private void probe(long from) {
    state = State.PROBE;
    next = Math.max(from, match + 1);
    paused = false;
    pendingSnapshot = 0;
    inflights.clear();
  }

  private void replicate() {
    state = State.REPLICATE;
    next = match + 1;
    paused = false;
    pendingSnapshot = 0;
    inflights.clear();
  }
}
