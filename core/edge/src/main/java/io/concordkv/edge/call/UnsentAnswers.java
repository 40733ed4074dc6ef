package io.concordkv.edge.call;

import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryReservation;
import io.concordkv.base.budget.MemoryUse;
import io.grpc.Grpc;
import io.grpc.ServerCall;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// Tracks the events that are buffered in this process because clients have not read them, from the
/// one that fills the buffer of a stream on. The transport reserves the earlier ones.
///
/// The streams of a keyspace pause while its events have a quarter of the limit for watches, or
/// find no free memory. [#tick()] then disconnects the client with the most buffered data among
/// those that have not read for a minute. This keeps slow clients from blocking the others.
public final class UnsentAnswers {
  private static final long PATIENCE_NANOS = Duration.ofMinutes(1).toNanos();
  private static final int KEYSPACE_SHARE = 4;

  private final MemoryBudget budget;
  private final long limitBytes;
  private final LongSupplier nanos;
  private final Consumer<SocketAddress> disconnect;

  /// Only keyspaces with unsent events. Changes need the lock of `this`.
  private final Map<String, Backlog> backlogs = new ConcurrentHashMap<>();

  private record Unsent(long bytes, long sinceNanos) {}

  private final class Backlog {
    final MemoryAccount account;
    final MemoryReservation memory;
    final Map<ServerCall<?, ?>, Unsent> calls = new HashMap<>();

    /// Tasks that resume the paused calls.
    final Map<ServerCall<?, ?>, Runnable> paused = new HashMap<>();

    Backlog(String keyspace) {
      account = budget.account(MemoryUse.WATCHES, keyspace + " events");
      memory = account.open();
    }

    boolean isFull() {
      return !calls.isEmpty() && (memory.bytes() >= limitBytes || account.freeBytes() == 0);
    }

    List<Runnable> resumable() {
      if (paused.isEmpty() || isFull()) {
        return List.of();
      }
      var tasks = List.copyOf(paused.values());
      paused.clear();
      return tasks;
    }
  }

  /// @param disconnect closes the connection of a client
  UnsentAnswers(MemoryBudget budget, LongSupplier nanos, Consumer<SocketAddress> disconnect) {
    this.budget = budget;
    this.nanos = nanos;
    this.disconnect = disconnect;
    limitBytes = budget.limitBytes(MemoryUse.WATCHES) / KEYSPACE_SHARE;
  }

  /// Returns the limit of buffered bytes for one of `calls` streams, between `least` and `most`.
  public long share(int calls, long least, long most) {
    return Math.clamp(limitBytes / (calls + 1), least, most);
  }

  /// Adds a response of `size` bytes to the unread ones of `call`.
  public void add(String keyspace, ServerCall<?, ?> call, long size) {
    replace(keyspace, call, 0, size);
  }

  /// Corrects the size of an unread response that was added with `estimatedSize` before its
  /// encoding.
  public synchronized void replace(
      String keyspace, ServerCall<?, ?> call, long estimatedSize, long size) {
    var backlog = backlogs.computeIfAbsent(keyspace, Backlog::new);
    var before = backlog.calls.getOrDefault(call, new Unsent(0, nanos.getAsLong()));
    long freed = Math.min(before.bytes, estimatedSize);
    backlog.calls.put(call, new Unsent(before.bytes - freed + size, before.sinceNanos));
    backlog.memory.charge(size);
    backlog.memory.release(freed);
  }

  /// Removes all responses of `call`: its client has read them, or the call has ended.
  public void remove(String keyspace, ServerCall<?, ?> call) {
    List<Runnable> resumed;
    synchronized (this) {
      var backlog = backlogs.get(keyspace);
      if (backlog == null) {
        return;
      }
      var unsent = backlog.calls.remove(call);
      if (unsent != null) {
        backlog.memory.release(unsent.bytes);
      }
      if (call.isCancelled()) {
        backlog.paused.remove(call);
      }
      resumed = backlog.resumable();
      if (backlog.calls.isEmpty()) {
        backlogs.remove(keyspace);
      }
    }
    resumed.forEach(Runnable::run);
  }

  /// Returns whether `call` must pause. If so, `resume` runs on any thread when there is room
  /// again.
  public boolean full(String keyspace, ServerCall<?, ?> call, Runnable resume) {
    if (!backlogs.containsKey(keyspace)) {
      return false;
    }
    synchronized (this) {
      var backlog = backlogs.get(keyspace);
      if (backlog == null || !backlog.isFull()) {
        return false;
      }
      backlog.paused.put(call, resume);
      return true;
    }
  }

  /// Call it periodically, always on the same thread.
  public void tick() {
    long now = nanos.getAsLong();
    var tasks = new ArrayList<Runnable>();
    synchronized (this) {
      for (var backlog : backlogs.values()) {
        // Other holders may have returned memory.
        tasks.addAll(backlog.resumable());
        if (backlog.isFull()) {
          backlog.calls.entrySet().stream()
              .filter(each -> now - each.getValue().sinceNanos >= PATIENCE_NANOS)
              .max(Comparator.comparingLong(each -> each.getValue().bytes))
              .map(each -> each.getKey().getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR))
              .ifPresent(client -> tasks.add(() -> disconnect.accept(client)));
        }
      }
    }
    tasks.forEach(Runnable::run);
  }
}
