package io.concordkv.spring.coordination;

import io.concordkv.client.ConcordClient;
import io.concordkv.client.KvClient;
import io.concordkv.client.coordination.HeldLock;
import io.concordkv.client.coordination.Locks;
import io.concordkv.client.kv.KvBatch;
import io.concordkv.proto.etcdserverpb.Compare;
import io.concordkv.spring.support.KeyNames;
import io.concordkv.spring.support.RepeatedTask;
import java.time.Duration;
import java.util.Collections;
import java.util.ConcurrentModificationException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import org.springframework.integration.support.locks.LockRegistry;

/// Reentrant locks that exclude all threads of all instances, first in, first out.
///
/// Each holder has a lease of its own. So a lock whose release fails ends with this lease.

public final class ConcordLockRegistry implements LockRegistry<ConcordLockRegistry.FencedLock> {
  private final KvClient kv;
  private final Locks locks;
  private final String prefix;
  private final Duration timeToLive;

  /// Its monitor also makes the writes of a holder visible to the next one in this process.
  private final Map<Holder, Hold> holds = Collections.synchronizedMap(new HashMap<>());

  private record Holder(String name, Thread thread) {}

  private record Hold(HeldLock lock, int count) {}

  /// Creates a registry. Registries with the same keyspace and prefix share their locks.
  ///
  /// @param timeToLive the time after which a crashed holder loses its lock
  public ConcordLockRegistry(ConcordClient client, String prefix, Duration timeToLive) {
    this.kv = client.kv();
    this.locks = new Locks(client);
    this.prefix = KeyNames.folder(prefix);
    this.timeToLive = timeToLive;
  }

  /// Returns the lock named `key.toString()`, without acquiring it.
  @Override
  public FencedLock obtain(Object key) {
    return new FencedLock(prefix + KeyNames.escape(key.toString()));
  }

  /// A lock that its holder can lose. Its methods throw `ClientException` if the cluster fails.
  public final class FencedLock implements Lock {
    private final String name;

    private FencedLock(String name) {
      this.name = name;
    }

    /// Whether this thread certainly holds the lock.
    public boolean held() {
      var hold = holds.get(holder());
      return hold != null && hold.lock().held();
    }

    /// A number that is greater than that of each earlier holder.
    public long fencingToken() {
      return ownHold().lock().fencingToken();
    }

    /// A condition for a batch, which holds only while the cluster has this holder.
    public Compare guard() {
      return ownHold().lock().guard();
    }

    @Override
    public void lock() {
      acquireUninterruptibly(Long.MAX_VALUE);
    }

    @Override
    public void lockInterruptibly() throws InterruptedException {
      var _ = tryLock(Long.MAX_VALUE, TimeUnit.NANOSECONDS);
    }

    @Override
    public boolean tryLock() {
      return acquireUninterruptibly(0);
    }

    @Override
    public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      var hold = holds.get(holder());
      if (hold != null) {
        requireHeld(hold.lock().held());
        holds.put(holder(), new Hold(hold.lock(), hold.count() + 1));
        return true;
      }
      try {
        var acquired =
            locks.tryAcquire(name, timeToLive, Duration.ofNanos(Math.max(0, unit.toNanos(time))));
        acquired.ifPresent(lock -> holds.put(holder(), new Hold(lock, 1)));
        return acquired.isPresent();
      } catch (RuntimeException failure) {
        if (Thread.interrupted()) {
          throw new InterruptedException(failure.getMessage());
        }
        throw failure;
      }
    }

    private boolean acquireUninterruptibly(long nanos) {
      try {
        return tryLock(nanos, TimeUnit.NANOSECONDS);
      } catch (InterruptedException e) {
        try {
          return acquireUninterruptibly(nanos);
        } finally {
          Thread.currentThread().interrupt();
        }
      }
    }

    /// Releases one hold of this thread. The last one frees the lock.
    ///
    /// @throws IllegalMonitorStateException if this thread has not acquired the lock
    /// @throws ConcurrentModificationException if the lock was lost, as in Spring's registries
    @Override
    public void unlock() {
      var hold = ownHold();
      boolean held = hold.lock().held();
      if (hold.count() > 1) {
        holds.put(holder(), new Hold(hold.lock(), hold.count() - 1));
      } else {
        holds.remove(holder());
        held = held && keyExists(hold.lock());
        RepeatedTask.release(hold.lock()::close);
      }
      requireHeld(held);
    }

    /// The watch of a holder reports a deletion late, and a short hold has none. Without a
    /// response, the lease decides.
    private boolean keyExists(HeldLock lock) {
      boolean interrupted = Thread.interrupted();
      try {
        return kv.txn(new KvBatch().ifTrue(lock.guard())).getSucceeded();
      } catch (RuntimeException noAnswer) {
        return true;
      } finally {
        if (interrupted) {
          Thread.currentThread().interrupt();
        }
      }
    }

    @Override
    public Condition newCondition() {
      throw new UnsupportedOperationException("a distributed lock has no conditions");
    }

    private Holder holder() {
      return new Holder(name, Thread.currentThread());
    }

    private Hold ownHold() {
      var hold = holds.get(holder());
      if (hold == null) {
        throw new IllegalMonitorStateException("this thread does not hold " + name);
      }
      return hold;
    }

    private void requireHeld(boolean held) {
      if (!held) {
        throw new ConcurrentModificationException(
            "the lock " + name + " was lost, and others may have held it: check its data");
      }
    }
  }
}
