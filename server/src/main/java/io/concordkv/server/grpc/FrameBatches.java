package io.concordkv.server.grpc;

import io.concordkv.edge.clients.ClientConnection;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2CodecUtil;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Collects the DATA frames of a connection's [SlicedData] in contiguous buffers. TLS and the
/// socket get one write for many frames, and need not copy them together.
///
/// This handler sits directly below the HTTP/2 codec. It passes its batch on before any other
/// write, flush or close, so all frames keep their order. A batch contains only complete frames.
final class FrameBatches extends ChannelOutboundHandlerAdapter {
  /// Four full TLS records.
  private static final int BATCH_BYTES = 64 << 10;

  private @Nullable ChannelHandlerContext context;
  private @Nullable ByteBuf batch;

  /// The messages whose last frame is in the batch.
  private List<SlicedData> completed = new ArrayList<>();

  @Override
  public void handlerAdded(ChannelHandlerContext added) {
    context = added;
  }

  /// Returns the batch, with room for a frame of at least one byte.
  ByteBuf withRoom() {
    if (batch != null && batch.writableBytes() <= Http2CodecUtil.FRAME_HEADER_LENGTH) {
      passOn();
    }
    if (batch == null) {
      if (context == null || context.isRemoved()) {
        throw new IllegalStateException("the connection is closed");
      }
      batch = context.alloc().ioBuffer(BATCH_BYTES, BATCH_BYTES);
    }
    return batch;
  }

  /// Reports the outcome of the current batch's write to `data`.
  void completeWithBatch(SlicedData data) {
    completed.add(data);
  }

  private void passOn() {
    var frames = batch;
    if (frames == null) {
      return;
    }
    var messages = completed;
    batch = null;
    completed = new ArrayList<>();
    var next = Objects.requireNonNull(context);
    var _ =
        next.write(trimmed(frames))
            .addListener(write -> {
              messages.forEach(message -> message.complete(write.isSuccess()));
              if (!write.isSuccess()) {
                // Later frames would continue a message that has a gap.
                ClientConnection.abort(next.channel());
              }
            });
  }

  /// The limits of unsent data count only a buffer's content, so it must not be mostly empty.
  private static ByteBuf trimmed(ByteBuf frames) {
    if (frames.readableBytes() >= BATCH_BYTES / 2) {
      return frames;
    }
    try {
      var copy = frames.copy();
      frames.release();
      return copy;
    } catch (OutOfMemoryError noDirectMemory) {
      return frames;
    }
  }

  @Override
  public void write(ChannelHandlerContext next, Object message, ChannelPromise promise) {
    passOn();
    var _ = next.write(message, promise);
  }

  @Override
  public void flush(ChannelHandlerContext next) {
    passOn();
    next.flush();
  }

  @Override
  public void close(ChannelHandlerContext next, ChannelPromise promise) {
    passOn();
    var _ = next.close(promise);
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext removed) {
    passOn();
  }
}
