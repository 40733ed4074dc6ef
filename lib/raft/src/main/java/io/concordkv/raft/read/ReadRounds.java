package io.concordkv.raft.read;

import io.concordkv.base.Check;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;

/// The reads that wait on a leader: those of the current round, and later ones that share the next
/// round.
///
/// A context is never reused, so a delayed response cannot confirm a round that started after it. A
/// round responds only reads that arrived before it started, with an index taken at its start.
public final class ReadRounds {
  /// The member that asks and its token. Members choose tokens independently of each other.
  public record Read(long member, long token) {}

  private final int maxReads;
  private final TreeSet<Long> acknowledged = new TreeSet<>();

  /// The reads that arrived after the current round started.
  private List<Read> waiting = new ArrayList<>();

  /// The reads that the current round confirms.
  private List<Read> underWay = new ArrayList<>();

  /// The last number given to a round. It starts at a random value, so that no late response
  /// matches.
  private long lastContext;

  /// The number of the current round, or 0 if none runs.
  private long context;

  /// The commit index at the start of the current round.
  private long index;

  /// @param seed the start of the contexts; it should differ after each restart
  public ReadRounds(long seed, int maxReads) {
    this.lastContext = seed >>> 2;
    this.maxReads = maxReads;
  }

  /// Queues a read. False if the queue is full.
  public boolean add(long member, long token) {
    if (waiting.size() + underWay.size() >= maxReads) {
      return false;
    }
    waiting.add(new Read(member, token));
    return true;
  }

  public boolean waiting() {
    return !waiting.isEmpty();
  }

  /// The context of the current round, 0 if there is none. Always positive.
  public long context() {
    return context;
  }

  /// A context for a heartbeat outside a round.
  public long nextContext() {
    return ++lastContext;
  }

  /// Starts a round for all queued reads, whose responses will have `index`.
  public long begin(long index) {
    Check.that(
        context == 0 && !waiting.isEmpty(),
        "a round starts only with queued reads and no other round");
    var idle = underWay;
    underWay = waiting;
    waiting = idle;
    acknowledged.clear();
    this.index = index;
    context = nextContext();
    return context;
  }

  /// Records a response. Returns whether it counts for the current round.
  public boolean acknowledge(long member, long context) {
    return context != 0 && context == this.context && acknowledged.add(member);
  }

  public boolean acknowledged(long member) {
    return acknowledged.contains(member);
  }

  /// The read index of the current round.
  public long index() {
    return index;
  }

  /// Ends the round and returns its reads, which are due for their responses.
  public List<Read> end() {
    Check.that(context != 0, "a round is in progress");
    var answered = List.copyOf(underWay);
    underWay.clear();
    context = 0;
    return answered;
  }

  /// Removes and returns all waiting reads in order of arrival.
  public List<Read> abandon() {
    var all = new ArrayList<>(underWay);
    all.addAll(waiting);
    underWay.clear();
    waiting.clear();
    context = 0;
    return all;
  }
}
