package io.concordkv.server.grpc;

import io.concordkv.base.Bytes;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2RemoteFlowController.FlowControlled;
import java.util.List;

/// The slices of a response in the flow control queue of its stream. They are copied into DATA
/// frames only when the window and the socket accept them. Belongs to the connection's thread.
final class SlicedData implements FlowControlled {
  private final NetworkCall<?, ?> call;
  private final int streamId;
  private final FrameBatches batches;
  private final int totalBytes;
  private List<Bytes> slices;
  private int remainingBytes;
  private int index;
  private int offset;
  private boolean completed;

  SlicedData(NetworkCall<?, ?> call, int streamId, FrameBatches batches, AnswerPart.Slices part) {
    this.call = call;
    this.streamId = streamId;
    this.batches = batches;
    slices = part.slices();
    totalBytes = part.bytes();
    remainingBytes = totalBytes;
  }

  @Override
  public int size() {
    return remainingBytes;
  }

  @Override
  public void write(ChannelHandlerContext context, int allowedBytes) {
    for (int left = Math.min(allowedBytes, remainingBytes); left > 0; ) {
      var batch = batches.withRoom();
      int room = batch.writableBytes() - Http2CodecUtil.FRAME_HEADER_LENGTH;
      // No client can set a smaller limit for frames than the default.
      int length = Math.min(left, Math.min(room, Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE));
      batch.writeInt((length << 8) | Http2FrameTypes.DATA).writeByte(0).writeInt(streamId);
      copy(batch, length);
      left -= length;
      remainingBytes -= length;
    }
  }

  private void copy(ByteBuf batch, int length) {
    for (int left = length; left > 0; ) {
      var slice = slices.get(index);
      int step = Math.min(left, slice.length() - offset);
      batch.writeBytes(slice.sharedArray(), slice.sharedOffset() + offset, step);
      left -= step;
      offset += step;
      if (offset == slice.length()) {
        index++;
        offset = 0;
      }
    }
  }

  @Override
  public void writeComplete() {
    // The batch may wait in the socket's queue after the call has released its memory.
    slices = List.of();
    batches.completeWithBatch(this);
  }

  @Override
  public void error(ChannelHandlerContext context, Throwable cause) {
    complete(false);
  }

  /// Tells the call whether the last frame has left the process.
  void complete(boolean sent) {
    if (!completed) {
      completed = true;
      call.slicesWritten(totalBytes, sent);
    }
  }

  @Override
  public boolean merge(ChannelHandlerContext context, FlowControlled next) {
    return false;
  }
}
