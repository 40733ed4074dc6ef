package io.concordkv.edge.arrival;

import io.concordkv.base.ConcordException;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryUse;
import io.netty.channel.Channel;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Limits the memory of all requests that have not arrived completely. Their senders are not known
/// yet, so permissions do not protect it.
///
/// 1. A connection leaves as many bytes free for the others as it holds, up to a quarter of the
///    limit. So nine greedy ones leave about a tenth to the others.
/// 2. If they hold more than is free, [#tick()] disconnects clients whose requests have been
///    incomplete for five seconds, the largest first.
///
/// Any thread may call it. Its lock also guards the counts of the connections.
public final class ArrivalMemory {
  private static final Logger LOG = LoggerFactory.getLogger(ArrivalMemory.class);
  private static final long PERIOD_NANOS = Duration.ofSeconds(5).toNanos();

  private final MemoryBudget budget;
  private final long limitBytes;
  private final LongSupplier nanos;
  private final Set<ConnectionArrivals> connections = new LinkedHashSet<>();

  /// The memory of all incomplete requests.
  private long bytes;

  /// The refusals since the last log line.
  private long refusals;

  /// The number of the current period.
  private int period;

  /// The start of that period.
  private long periodStartNanos;

  ArrivalMemory(MemoryBudget budget, LongSupplier nanos) {
    this.budget = budget;
    limitBytes = budget.limitBytes(MemoryUse.REQUESTS);
    this.nanos = nanos;
    periodStartNanos = nanos.getAsLong();
  }

  /// With a budget of its own, for the whole heap.
  public static ArrivalMemory ofHeap() {
    return of(MemoryBudget.ofHeap(Runtime.getRuntime().maxMemory()));
  }

  /// Reserves from the limit for requests.
  public static ArrivalMemory of(MemoryBudget budget) {
    return new ArrivalMemory(budget, System::nanoTime);
  }

  /// Returns the memory of a connection. It counts until `channel` is closed.
  public ConnectionArrivals open(Channel channel) {
    var connection = new ConnectionArrivals(this);
    connection.attach(channel);
    return connection;
  }

  MemoryBudget budget() {
    return budget;
  }

  synchronized void add(ConnectionArrivals connection) {
    connections.add(connection);
  }

  synchronized void remove(ConnectionArrivals connection) {
    connections.remove(connection);
  }

  /// Returns false, without a change, if a connection that holds `held` bytes may not have `more`.
  boolean add(long held, long more) {
    long spare = Math.min(held, limitBytes / 4);
    if (spare + more > budget.freeBytes(MemoryUse.REQUESTS)
        || !budget.tryReserve(MemoryUse.REQUESTS, more)) {
      refusals++;
      return false;
    }
    bytes += more;
    return true;
  }

  void remove(long freed) {
    bytes -= freed;
    budget.release(MemoryUse.REQUESTS, freed);
  }

  /// The error for a request that may not have more bytes.
  ConcordException refusal(long more) {
    return budget.account(MemoryUse.REQUESTS, "").refusal(more);
  }

  /// The number of the current period of five seconds.
  int period() {
    return period;
  }

  /// Call it about once per second.
  public synchronized void tick() {
    long now = nanos.getAsLong();
    if (now - periodStartNanos < PERIOD_NANOS) {
      return;
    }
    if (refusals > 0) {
      LOG.warn(
          "refused calls={}: incomplete requests hold bytes={} of the limit for requests={}",
          refusals,
          bytes,
          limitBytes);
      refusals = 0;
    }
    if (bytes > budget.freeBytes(MemoryUse.REQUESTS)) {
      disconnectSlow();
    }
    periodStartNanos = now;
    period++;
    connections.forEach(ConnectionArrivals::nextPeriod);
  }

  private void disconnectSlow() {
    var slow =
        connections.stream()
            .filter(each -> each.earlierBytes() > 0)
            .sorted(Comparator.comparingLong(ConnectionArrivals::earlierBytes).reversed())
            .toList();
    long half = (bytes + budget.freeBytes(MemoryUse.REQUESTS)) / 2;
    long left = bytes;
    for (var each : slow) {
      if (left <= half) {
        return;
      }
      left -= each.bytes();
      each.disconnect();
    }
  }
}
