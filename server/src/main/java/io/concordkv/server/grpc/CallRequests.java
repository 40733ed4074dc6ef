package io.concordkv.server.grpc;

import io.concordkv.base.budget.MemoryReservation;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.edge.arrival.ArrivingRequest;
import io.concordkv.edge.arrival.ReservedRequest;
import io.grpc.KnownLength;
import io.grpc.Status;
import io.grpc.StatusException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.handler.codec.http2.Http2Stream;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// The requests of one call, from their frames until the service wants them. Until then they count
/// as an [ArrivingRequest], and a complete one that waits keeps the client from sending more.
///
/// Only the thread of the connection uses it, except for [#want].
final class CallRequests {
  private static final Status CUT_OFF =
      Status.INTERNAL.withDescription("grpc: the stream has ended within a message");
  private static final Status SECOND_REQUEST = Status.INTERNAL.withDescription("Too many requests");

  private final GrpcConnection connection;
  private final Http2Stream stream;
  private final RequestReader reader;
  private final ArrivingRequest arrival;
  private final boolean unary;
  private final AtomicLong wanted = new AtomicLong();

  /// The memory of the call itself. It counts until the service has the first request.
  private long callBytes;

  /// Received bytes that still narrow the window of the client.
  private int heldWindowBytes;

  /// The memory of the latest request, if its parser has reserved it.
  private @Nullable MemoryReservation parsed;

  /// Whether `parsed` lasts until the end of the call.
  private boolean parsedLasts;

  private boolean complete;
  private boolean endTaken;
  private boolean dropped;

  CallRequests(
      GrpcConnection connection,
      Http2Stream stream,
      RequestReader reader,
      long callBytes,
      boolean unary) {
    this.connection = connection;
    this.stream = stream;
    this.reader = reader;
    this.callBytes = callBytes;
    this.unary = unary;
    arrival = connection.arrivals().begin();
  }

  void want(int count) {
    wanted.addAndGet(count);
  }

  /// Call [#settle()] after taking the requests that this completes.
  ///
  /// @param last whether the client has ended its requests
  void add(ByteBuf data, boolean last) {
    complete = last;
    heldWindowBytes += data.readableBytes();
    if (!dropped) {
      reader.add(ByteBufUtil.getBytes(data));
    }
  }

  /// Whether the client has ended its requests.
  boolean isComplete() {
    return complete;
  }

  /// Returns the next request; null if it is incomplete or not wanted yet.
  @Nullable InputStream take() throws StatusException {
    if (!isDeliverable() || wanted.get() == 0) {
      return null;
    }
    wanted.decrementAndGet();
    releaseParsed();
    return new WholeMessage(reader.take(bytes -> reserve(callBytes + bytes)));
  }

  /// Call it when the taken request is parsed. Its service reserves it from the same limit.
  void parsed() {
    callBytes = 0;
    arrival.shrink(reader.memoryBytes());
  }

  private void releaseParsed() {
    if (parsed != null) {
      parsed.close();
      parsed = null;
    }
  }

  private void reserve(long bytes) throws StatusException {
    var budget = connection.arrivals().budget();
    boolean exceeds =
        budget.breaker().isLimiting()
            && budget.account(MemoryUse.REQUESTS, "").exceedsRealMemory(bytes);
    if (exceeds || !arrival.resize(bytes)) {
      throw connection.arrivals().refusal(bytes).asException();
    }
  }

  /// A parsed message can take many times its size. So that of a unary call stays encoded until the
  /// end of the requests, when its service admits it.
  private boolean isDeliverable() throws StatusException {
    if (!reader.hasMessage()) {
      return false;
    } else if (!unary || complete) {
      return true;
    } else if (reader.unreadBytes() > reader.messageBytes()) {
      throw SECOND_REQUEST.asException();
    }
    return false;
  }

  /// Returns true once, after the last request was taken.
  boolean takeEnd() throws StatusException {
    if (!complete || endTaken || reader.hasMessage()) {
      return false;
    } else if (!reader.isEmpty()) {
      throw CUT_OFF.asException();
    }
    endTaken = true;
    callBytes = 0;
    return true;
  }

  /// Reserves the memory of the remaining bytes, and lets the client send more. Throws if there is
  /// no memory.
  void settle() throws StatusException {
    if (!parsedLasts) {
      releaseParsed();
    }
    reserve(callBytes + reader.memoryBytes());
    widenWindow(isDeliverable() ? reader.unreadBytes() : 0);
  }

  /// Discards all requests, also later ones. The client may finish sending them.
  void drop() {
    dropped = true;
    callBytes = 0;
    reader.clear();
    arrival.end();
    widenWindow(0);
  }

  /// Call it at the end of the call.
  void close() {
    drop();
    releaseParsed();
  }

  private void widenWindow(long keptBytes) {
    int bytes = (int) Math.max(0, heldWindowBytes - keptBytes);
    if (bytes > 0 && !complete) {
      heldWindowBytes -= bytes;
      connection.widenWindow(stream, bytes);
    }
  }

  private final class WholeMessage extends ByteArrayInputStream
      implements KnownLength, ReservedRequest {
    WholeMessage(byte[] bytes) {
      super(bytes);
    }

    /// Returns an unread message without a copy.
    @Override
    public synchronized byte[] readAllBytes() {
      if (pos > 0) {
        return super.readAllBytes();
      }
      pos = count;
      return buf;
    }

    @Override
    public void replaceReservation(MemoryReservation reservation, boolean wholeCall) {
      parsed = reservation;
      parsedLasts = wholeCall;
      parsed();
    }
  }
}
