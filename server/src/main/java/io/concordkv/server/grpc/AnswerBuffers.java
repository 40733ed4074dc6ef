package io.concordkv.server.grpc;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import io.concordkv.base.Bytes;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.etcdserverpb.RangeStreamResponse;
import io.concordkv.proto.etcdserverpb.TxnResponse;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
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
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Encodes a response with its prefix.
///
/// Lists and watch events become slices that refer to their values, which are copied only once, by
/// [SlicedData]. Other responses are copied into network buffers. So is the rest of a response
/// whose slices would take too much extra heap, as with many small values.
final class AnswerBuffers extends OutputStream {
  /// Buffers of this size come from the pool, and a large response frees them one by one.
  static final int MAX_BUFFER_BYTES = 128 << 10;

  /// Its code promises nothing about the effect of the call, and clients continue a watch after it.
  private static final Status NO_MEMORY =
      Status.UNAVAILABLE.withDescription(
          "concordkv: the member has no direct memory for the response. A change may have taken"
              + " effect");

  /// The size of protobuf's own buffer. It passes longer values on in their original arrays.
  private static final int ENCODER_BYTES = 128;

  /// A shorter list leaves faster as a single buffer.
  private static final int MIN_SLICED_LIST_BYTES = 16 << 10;

  /// G1 gives huge arrays whole regions, so they can take twice the memory that was reserved.
  private static final int MAX_SHARED_BYTES = 256 << 10;

  /// The memory of a slice without its content.
  private static final int SLICE_BYTES = 32;

  /// Beyond its values, a response may take this much heap, plus an eighth of its size.
  private static final int EXTRA_HEAP_BYTES = 512;

  private final ByteBufAllocator allocator;
  private final List<AnswerPart> parts = new ArrayList<>(1);
  private final List<Bytes> slices = new ArrayList<>(0);
  private int slicedBytes;
  private long spareHeapBytes;
  private @Nullable ByteBuf last;
  private long missingBytes;

  private AnswerBuffers(ByteBufAllocator allocator) {
    this.allocator = allocator;
  }

  /// The caller must release the parts.
  ///
  /// @throws StatusException if the direct memory is exhausted
  static <A> List<AnswerPart> encode(
      MethodDescriptor<?, A> method, A answer, ByteBufAllocator allocator) throws StatusException {
    var out = new AnswerBuffers(allocator);
    boolean complete = false;
    try {
      if (answer instanceof MessageLite message && isSliced(message)) {
        out.slice(message);
      } else {
        out.copy(method.streamResponse(answer));
      }
      complete = true;
      return out.parts;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (OutOfMemoryError e) {
      // Only the buffers of this response have changed, and they are released.
      throw NO_MEMORY.withCause(e).asException();
    } finally {
      if (!complete) {
        out.parts.forEach(AnswerPart::release);
      }
    }
  }

  /// The services of these messages reserve their heap until they are sent, and reuse no arrays.
  private static boolean isSliced(MessageLite message) {
    return message instanceof WatchResponse
        || ((message instanceof RangeResponse
                || message instanceof RangeStreamResponse
                || message instanceof TxnResponse)
            && message.getSerializedSize() >= MIN_SLICED_LIST_BYTES);
  }

  private void slice(MessageLite message) throws IOException {
    int length = message.getSerializedSize();
    missingBytes = (long) RequestReader.PREFIX_BYTES + length;
    spareHeapBytes = EXTRA_HEAP_BYTES + length / 8L;
    var encoder = CodedOutputStream.newInstance(this, ENCODER_BYTES);
    encoder.writeRawByte(0);
    encoder.writeFixed32NoTag(Integer.reverseBytes(length));
    message.writeTo(encoder);
    encoder.flush();
    if (slicedBytes > 0) {
      parts.addFirst(new AnswerPart.Slices(slices, slicedBytes));
    }
  }

  private void copy(InputStream answer) throws IOException {
    try (answer) {
      var in =
          answer instanceof KnownLength ? answer : new ByteArrayInputStream(answer.readAllBytes());
      int length = in.available();
      missingBytes = (long) RequestReader.PREFIX_BYTES + length;
      withRoom().writeByte(0).writeInt(length);
      long copied = in instanceof Drainable whole ? whole.drainTo(this) : in.transferTo(this);
      if (copied != length) {
        throw new IOException("an answer of %d bytes has announced %d".formatted(copied, length));
      }
    }
  }

  private ByteBuf withRoom() {
    if (last == null || !last.isWritable()) {
      int size = Math.clamp(missingBytes, 1, MAX_BUFFER_BYTES);
      last = allocator.ioBuffer(size, size);
      parts.add(new AnswerPart.Buffered(last));
      missingBytes -= size;
    }
    return last;
  }

  @Override
  public void write(int oneByte) {
    withRoom().writeByte(oneByte);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) {
    if (last == null && addSlice(bytes, offset, length)) {
      return;
    }
    for (int done = 0; done < length; ) {
      var buffer = withRoom();
      int step = Math.min(length - done, buffer.writableBytes());
      buffer.writeBytes(bytes, offset + done, step);
      done += step;
    }
  }

  /// Returns false if the slice would exceed the limit of extra heap.
  private boolean addSlice(byte[] bytes, int offset, int length) {
    boolean shared = length > ENCODER_BYTES;
    // A shared slice retains its whole array. The encoder has copied the start of the value, which
    // is already counted.
    int extra = shared ? Math.max(0, bytes.length - length - ENCODER_BYTES) : length;
    spareHeapBytes -= (long) SLICE_BYTES + extra;
    if (spareHeapBytes < 0 || bytes.length > MAX_SHARED_BYTES) {
      return false;
    }
    slices.add(
        shared
            ? Bytes.wrap(bytes, offset, length)
            : Bytes.wrap(Arrays.copyOfRange(bytes, offset, offset + length)));
    slicedBytes += length;
    missingBytes -= length;
    return true;
  }
}
