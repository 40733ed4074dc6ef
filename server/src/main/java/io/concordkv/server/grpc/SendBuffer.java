package io.concordkv.server.grpc;

import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryReservation;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.edge.memory.KeyspaceMemory;
import io.concordkv.edge.memory.ShedCalls;
import io.grpc.ServerCall;
import org.jspecify.annotations.Nullable;

/// Counts the unsent responses of one call, and decides whether it is ready for more. The lock of
/// the call guards it.
///
/// Invariant: a stream is ready only while a reservation covers its unsent responses. The response
/// after which it is not ready is a matter of its service, which counts it or has reserved it.
///
/// All streams share a pool: a quarter of the limit for watches. Each leaves most of it to the
/// others, since its client may never read. A stream without a reservation still sends its
/// responses one by one.
final class SendBuffer {
  /// The default limit of unsent bytes, below which a call is ready for more responses.
  private static final int READY_BYTES = 32 << 10;

  /// The memory of a stream covers this much, so single small responses need no reservation.
  private static final long FREE_BYTES = 1 << 10;

  private static final long STEP_BYTES = 2 << 10;
  private static final int POOL_SHARE = 4;

  /// The part of an unused pool that one stream may take. It falls with the square of the rest.
  private static final int STREAM_SHARE = 16;

  private static final long LEAST_SHARE_BYTES = 8 << 10;

  private final @Nullable MemoryBudget budget;
  private final ServerCall<?, ?> call;
  private @Nullable MemoryAccount account;
  private @Nullable MemoryReservation reservation;
  private long reservedBytes;
  private long unsentBytes;
  private int unsentBuffers;
  private int readyBytes = READY_BYTES;
  private boolean ready = true;
  private boolean closed;

  /// @param budget null for a unary call, whose service reserves its response
  SendBuffer(ServerCall<?, ?> call, @Nullable MemoryBudget budget) {
    this.budget = budget;
    this.call = call;
  }

  boolean isReady() {
    return ready;
  }

  /// Whether all responses have left the process.
  boolean isEmpty() {
    return unsentBuffers == 0;
  }

  void setReadyBytes(int bytes) {
    readyBytes = bytes;
    ready = unsentBytes < readyBytes && isCovered();
  }

  void add(int buffers, long bytes) {
    unsentBuffers += buffers;
    unsentBytes += bytes;
    ready = ready && unsentBytes < readyBytes && isCovered();
  }

  /// Removes a buffer that has left. Returns true if this makes the call ready.
  boolean remove(long bytes) {
    unsentBuffers--;
    unsentBytes -= bytes;
    if (reservation != null && memoryBytes() < reservedBytes / 2) {
      reservation.release(reservedBytes - memoryBytes());
      reservedBytes = memoryBytes();
    }
    boolean before = ready;
    ready = ready || (unsentBytes < readyBytes && isCovered());
    return ready && !before;
  }

  private long memoryBytes() {
    return unsentBytes + KeyspaceMemory.MESSAGE_BYTES * unsentBuffers;
  }

  /// Tries to reserve the missing bytes.
  private boolean isCovered() {
    long missing = memoryBytes() - FREE_BYTES - reservedBytes;
    if (missing <= 0 || budget == null || closed) {
      return true;
    } else if (account == null || reservation == null) {
      account = budget.account(MemoryUse.WATCHES, " send buffers");
      reservation = account.open();
      reservation.cancelWith(why -> ShedCalls.shed(call, why));
    }
    long more = Math.max(missing, STEP_BYTES);
    long pool = budget.limitBytes(MemoryUse.WATCHES) / POOL_SHARE;
    long left = pool - account.heldBytes();
    double share = Math.max(LEAST_SHARE_BYTES, (double) left * left / pool / STREAM_SHARE);
    if (more > left || reservedBytes + more > share || !reservation.tryAdd(more)) {
      return false;
    }
    reservedBytes += more;
    return true;
  }

  /// Call it when the responses have left or are discarded.
  void close() {
    closed = true;
    if (reservation != null) {
      reservation.close();
    }
  }
}
