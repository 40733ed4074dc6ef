package io.concordkv.server.grpc;

import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.Status;
import io.grpc.StatusException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/// Encodes an answer with its prefix into network buffers.
final class AnswerBuffers extends OutputStream {
  /// Buffers of this size come from the pool, and a large answer frees them one by one.
  static final int MAX_BUFFER_BYTES = 128 << 10;

  /// Its code promises nothing about the effect of the call, and clients continue a watch after it.
  private static final Status NO_MEMORY =
      Status.UNAVAILABLE.withDescription(
          "concordkv: the member has no direct memory for the response. A change may have taken"
              + " effect");

  private final ByteBufAllocator allocator;
  private final List<ByteBuf> buffers = new ArrayList<>(1);
  private long missingBytes;

  private AnswerBuffers(ByteBufAllocator allocator, long bytes) {
    this.allocator = allocator;
    missingBytes = bytes;
  }

  /// The caller must release the buffers.
  ///
  /// @throws StatusException if the direct memory is exhausted
  static List<ByteBuf> encode(InputStream answer, ByteBufAllocator allocator)
      throws StatusException {
    try (answer) {
      var in =
          answer instanceof KnownLength ? answer : new ByteArrayInputStream(answer.readAllBytes());
      var out = new AnswerBuffers(allocator, (long) RequestReader.PREFIX_BYTES + in.available());
      return out.copy(in);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (OutOfMemoryError e) {
      // Only the buffers of this answer have changed, and they are released.
      throw NO_MEMORY.withCause(e).asException();
    }
  }

  private List<ByteBuf> copy(InputStream in) throws IOException {
    boolean complete = false;
    try {
      int length = in.available();
      withRoom().writeByte(0).writeInt(length);
      long copied = in instanceof Drainable whole ? whole.drainTo(this) : in.transferTo(this);
      if (copied != length) {
        throw new IOException("an answer of %d bytes has announced %d".formatted(copied, length));
      }
      complete = true;
      return buffers;
    } finally {
      if (!complete) {
        buffers.forEach(ByteBuf::release);
      }
    }
  }

  private ByteBuf withRoom() {
    if (buffers.isEmpty() || !buffers.getLast().isWritable()) {
      int size = Math.clamp(missingBytes, 1, MAX_BUFFER_BYTES);
      buffers.add(allocator.ioBuffer(size, size));
      missingBytes -= size;
    }
    return buffers.getLast();
  }

  @Override
  public void write(int oneByte) {
    withRoom().writeByte(oneByte);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) {
    for (int done = 0; done < length; ) {
      var buffer = withRoom();
      int step = Math.min(length - done, buffer.writableBytes());
      buffer.writeBytes(bytes, offset + done, step);
      done += step;
    }
  }
}
