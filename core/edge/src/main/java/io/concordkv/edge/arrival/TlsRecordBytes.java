package io.concordkv.edge.arrival;

import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryUse;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.concurrent.Future;

/// Charges the input that the next handler, TLS, buffers outside the heap: an incomplete record,
/// and the records of an incomplete handshake. Internal.
///
/// A record counts with its declared length, which BoringSSL allocates at once. It cannot be
/// skipped, so it is never refused. Above the limit, the [ConnectionGate] closes new connections.
public final class TlsRecordBytes extends ChannelInboundHandlerAdapter {
  /// The type, the version, and two bytes of length.
  private static final int HEADER_BYTES = 5;

  /// More than the largest record and the largest handshake message together.
  private static final int MAX_BYTES = 64 << 10;

  private final MemoryBudget budget;
  private final Future<?> handshake;

  /// The bytes of the next record's header that have arrived.
  private int headerBytes;

  /// The length of the current record.
  private int recordBytes;

  /// The bytes of that record that have not arrived.
  private int missingBytes;

  /// The length of all records so far, which counts during the handshake.
  private long totalBytes;

  /// The memory that the budget has been charged.
  private long chargedBytes;

  public TlsRecordBytes(ArrivalMemory memory, Future<?> handshake) {
    budget = memory.budget();
    this.handshake = handshake;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    var _ = handshake.addListener(_ -> update());
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (message instanceof ByteBuf in) {
      scan(in);
      update();
    }
    context.fireChannelRead(message);
  }

  private void scan(ByteBuf in) {
    for (int at = in.readerIndex(); at < in.writerIndex(); ) {
      if (missingBytes > 0) {
        int skipped = Math.min(missingBytes, in.writerIndex() - at);
        missingBytes -= skipped;
        at += skipped;
      } else {
        recordBytes = ((recordBytes & 0xFF) << Byte.SIZE) | in.getUnsignedByte(at++);
        if (++headerBytes == HEADER_BYTES) {
          headerBytes = 0;
          missingBytes = recordBytes;
          totalBytes += recordBytes;
        }
      }
    }
  }

  private void update() {
    long incomplete = missingBytes > 0 ? recordBytes : 0;
    long held = handshake.isDone() ? incomplete : Math.min(totalBytes, MAX_BYTES);
    if (held > chargedBytes) {
      budget.charge(MemoryUse.CONNECTIONS, held - chargedBytes);
    } else if (held < chargedBytes) {
      budget.release(MemoryUse.CONNECTIONS, chargedBytes - held);
    }
    chargedBytes = held;
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    missingBytes = 0;
    totalBytes = 0;
    update();
  }
}
