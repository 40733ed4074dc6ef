package io.concordkv.edge.memory;

import com.google.protobuf.MessageLite;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.base.budget.MemoryReservation;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.node.requests.AnswerMemory;
import io.concordkv.proto.etcdserverpb.DeleteRangeResponse;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.etcdserverpb.TxnResponse;
import io.concordkv.proto.v1.ListKeysResponse;
import io.grpc.Attributes;
import io.grpc.Status;
import io.grpc.StatusException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The memory of a response that is made of the responses of several shards. Any thread may call
/// it.
///
/// 1. Each request to a shard has a [Part]. A replica in this process sizes it before it reads; the
///    response of another member counts while it arrives.
/// 2. A part that finds no memory fails at once, since the call holds other parts.
/// 3. The call then returns all its memory, waits for a larger reservation, and reads again
///    ([#awaitRetry]).
///
/// Invariant: a call that holds memory never waits for more, so there is no deadlock.
public final class AssembledAnswer implements AutoCloseable {
  /// Overhead of a parsed pair.
  public static final int PAIR_BYTES = 200;

  private static final Attributes.Key<Part> PART = Attributes.Key.create("io.concordkv.part");

  /// Factor of the next reservation. The size of the whole response is unknown.
  private static final int GROWTH = 3;

  /// Time limit for all waits of a call.
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  private final MemoryAccount account;
  private final long startNanos = System.nanoTime();

  /// The memory of the current attempt.
  private MemoryReservation reservation;

  /// The reservation, and the size of a small response.
  private long availableBytes = AnswerMemory.SMALL_BYTES;

  /// The size of all parts, with those that were refused.
  private long usedBytes;

  /// Parts of earlier rounds count no longer.
  private int round;

  /// Ends the call if the budget needs its memory, or null.
  private @Nullable Consumer<ConcordException> cancel;

  /// Whether a reservation has failed in the current attempt.
  private boolean lacking;

  private boolean closed;

  public AssembledAnswer(MemoryAccount account) {
    this.account = account;
    reservation = account.open();
  }

  /// Lets the circuit breaker end the call with `task`.
  public synchronized void cancelWith(Consumer<ConcordException> task) {
    cancel = task;
    reservation.cancelWith(task);
  }

  /// The memory of one response of a shard.
  public final class Part {
    private final int ownRound;
    private final long mostBytes;
    private long bytes;

    private Part(int ownRound, long mostBytes) {
      this.ownRound = ownRound;
      this.mostBytes = mostBytes;
    }

    /// The attributes for the request to the shard.
    public Attributes with(Attributes connection) {
      return connection.toBuilder().set(PART, this).build();
    }

    /// @throws ConcordException if the memory is not free
    public void resize(long now) {
      if (now > mostBytes) {
        throw AnswerMemory.tooLarge(now, mostBytes);
      }
      change(now);
    }

    /// Sets the size to that of the response that has arrived.
    ///
    /// @throws ConcordException if the memory is not free
    public void keep(Object answer) {
      change(((MessageLite) answer).getSerializedSize() + (long) PAIR_BYTES * pairs(answer));
    }

    /// The call no longer needs the response.
    public void release() {
      change(0);
    }

    private void change(long now) {
      synchronized (AssembledAnswer.this) {
        if (ownRound == round) {
          long more = now - bytes;
          bytes = now;
          add(more);
        } else if (now > 0) {
          throw new ConcordException(ErrorCode.CANCELED);
        }
      }
    }
  }

  /// The part for the response of a call; null if the call belongs to no assembled response.
  public static @Nullable Part part(Attributes attributes) {
    return attributes.get(PART);
  }

  /// Returns an empty part.
  public Part part() {
    return part(Long.MAX_VALUE);
  }

  /// Returns an empty part. A response above `mostBytes` fails with `ANSWER_TOO_LARGE`.
  public synchronized Part part(long mostBytes) {
    return new Part(round, mostBytes);
  }

  private static int pairs(Object answer) {
    return switch (answer) {
      case RangeResponse range -> range.getKvsCount();
      case ListKeysResponse listing -> listing.getRowsCount();
      case DeleteRangeResponse deleted -> deleted.getPrevKvsCount();
      case TxnResponse txn ->
          txn.getResponsesList().stream().mapToInt(each -> pairs(each.getResponseRange())).sum();
      default -> 0;
    };
  }

  private void add(long more) {
    usedBytes += more;
    long missing = usedBytes - availableBytes;
    if (more <= 0 || missing <= 0) {
      return;
    }
    if (lacking || !reservation.tryAdd(missing)) {
      lacking = true;
      throw usedBytes > account.limitBytes()
          ? AnswerMemory.tooLarge(usedBytes, account.limitBytes())
          : account.refusal(missing);
    }
    availableBytes += missing;
  }

  /// Discards all parts. Their memory stays reserved for later parts of this response.
  public synchronized void clear() {
    round++;
    usedBytes = 0;
  }

  /// Returns the memory that no part has.
  public void trim() {
    trim(0);
  }

  /// Frees the memory that no part has, except for up to `keptBytes` for further parts.
  public synchronized void trim(long keptBytes) {
    long spare = availableBytes - Math.max(usedBytes + keptBytes, AnswerMemory.SMALL_BYTES);
    if (spare > 0) {
      availableBytes -= spare;
      reservation.release(spare);
    }
  }

  /// Whether a part found no memory.
  public synchronized boolean lacks() {
    return lacking;
  }

  /// Call it after a failed read. If the read lacked memory, it ends all parts and waits for a
  /// larger reservation. Blocks, so use it on a virtual thread.
  ///
  /// @throws StatusException if the read must not start again
  public void awaitRetry(Status failure) throws StatusException {
    var result = new CompletableFuture<MemoryReservation.WaitResult>();
    var next = account.open();
    long leastBytes;
    synchronized (this) {
      if (!lacking || closed) {
        throw failure.asException();
      }
      leastBytes = Math.max(usedBytes, availableBytes + 1);
      clear();
      lacking = false;
      reservation.close();
      reservation = next;
      if (cancel != null) {
        next.cancelWith(cancel);
      }
    }
    long limit = account.limitBytes();
    if (leastBytes > limit) {
      throw ErrorStatuses.of(AnswerMemory.tooLarge(leastBytes, limit)).asException();
    }
    next.await(leastBytes, Math.min(limit, leastBytes * GROWTH), result::complete);
    long leftNanos = PATIENCE.toNanos() - (System.nanoTime() - startNanos);
    var closing = MemoryReservation.WaitResult.CLOSED;
    var refusal =
        switch (result.completeOnTimeout(closing, leftNanos, TimeUnit.NANOSECONDS).join()) {
          case GRANTED -> null;
          case TOO_LARGE -> AnswerMemory.notGranted(account, leastBytes);
          case CLOSED -> account.refusal(leastBytes);
        };
    if (refusal != null) {
      next.close();
      throw ErrorStatuses.of(refusal).asException();
    }
    synchronized (this) {
      availableBytes = AnswerMemory.SMALL_BYTES + next.bytes();
    }
  }

  /// Call it when the response has left the process.
  @Override
  public synchronized void close() {
    closed = true;
    reservation.close();
  }
}
