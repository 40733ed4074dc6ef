package io.concordkv.server.http;

import io.concordkv.base.Bytes;
import io.concordkv.base.budget.MemoryReservation;
import io.concordkv.edge.arrival.ArrivingRequest;
import io.concordkv.edge.wire.NetworkLimits;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.io.ByteArrayOutputStream;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The body of an HTTP request, and the memory that the request holds until its response is sent.
/// The thread of the connection uses it; any thread may call [#hold] and [#free].
final class RequestBody {
  private static final int HEADER_BYTES = 32;

  private final MemoryReservation memory;
  private final ArrivingRequest arrival;
  private final long limitBytes;

  /// Null if no path needs the body, and after its end.
  private @Nullable ByteArrayOutputStream content;

  private long receivedBytes;

  RequestBody(HttpPaths paths, String uri, ArrivingRequest arrival) {
    this.arrival = arrival;
    memory = paths.bodies(uri).open();
    content = paths.front().readsBody(uri) ? new ByteArrayOutputStream() : null;
    limitBytes = content == null ? NetworkLimits.HTTP_BODY_BYTES : paths.front().bodyLimitBytes();
  }

  /// The size of headers, as HTTP/2 defines it (RFC 9113, section 6.5.2).
  static long bytes(Iterable<Map.Entry<CharSequence, CharSequence>> headers) {
    long bytes = 0;
    for (var header : headers) {
      bytes += HEADER_BYTES + header.getKey().length() + header.getValue().length();
    }
    return bytes;
  }

  /// Whether the path of the request reads the body. Other bodies are skipped.
  boolean isNeeded() {
    return content != null;
  }

  /// Adds a part of the body. Returns the response if a limit refuses the request.
  @Nullable HttpAnswer add(ByteBuf part) {
    int size = part.readableBytes();
    receivedBytes += size;
    if (receivedBytes > limitBytes) {
      return HttpAnswer.tooLarge(limitBytes);
    }
    if (content != null) {
      // The buffer grows by doubling.
      if (!hold(size) || !arrival.add(2L * size)) {
        return HttpAnswer.tooManyRequests();
      }
      content.writeBytes(ByteBufUtil.getBytes(part));
    }
    return null;
  }

  /// Returns the complete body; empty if no path needs it.
  Bytes complete() {
    var all = content == null ? Bytes.EMPTY : Bytes.wrap(content.toByteArray());
    discard();
    return all;
  }

  /// Deletes the parts that have arrived.
  void discard() {
    content = null;
    arrival.end();
  }

  /// Returns false, without a change, if the request may not have `bytes` more.
  boolean hold(long bytes) {
    return memory.tryAdd(bytes);
  }

  void free(long bytes) {
    memory.release(bytes);
  }

  /// The response is sent, or the client has left.
  void release() {
    discard();
    memory.close();
  }
}
