package io.concordkv.server.grpc;

import io.concordkv.base.Bytes;
import io.netty.buffer.ByteBuf;
import java.util.List;

/// A part of an encoded response. Its owner must write or release it.
sealed interface AnswerPart {
  int bytes();

  default void release() {}

  /// Immutable heap data, mostly the stored values themselves.
  record Slices(List<Bytes> slices, int bytes) implements AnswerPart {}

  /// A copy in a network buffer.
  record Buffered(ByteBuf buffer) implements AnswerPart {
    @Override
    public int bytes() {
      return buffer.readableBytes();
    }

    @Override
    public void release() {
      buffer.release();
    }
  }
}
