package io.concordkv.edge.arrival;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryUse;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.concurrent.ImmediateEventExecutor;
import io.netty.util.concurrent.Promise;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class TlsRecordBytesTest {
  private final MemoryBudget budget = MemoryBudget.ofHeap(256 << 20);
  private final Promise<Boolean> handshake = ImmediateEventExecutor.INSTANCE.newPromise();
  private final EmbeddedChannel channel =
      new EmbeddedChannel(new TlsRecordBytes(ArrivalMemory.of(budget), handshake));

  private static ByteBuf records(int... lengths) {
    var all = Unpooled.buffer();
    for (int length : lengths) {
      all.writeMedium(0x170303).writeShort(length).writeZero(length);
    }
    return all;
  }

  private long charged() {
    return budget.usedBytes(MemoryUse.CONNECTIONS);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3, 7, 311, 1000})
  void only_an_incomplete_record_counts_after_the_handshake(int step) {
    handshake.trySuccess(true);
    var all = records(300, 0, 400);
    while (all.isReadable()) {
      channel.writeInbound(all.readRetainedSlice(Math.min(step, all.readableBytes())));
      int at = all.readerIndex();
      assertThat(charged()).isEqualTo(at >= 5 && at < 305 ? 300 : at >= 315 && at < 715 ? 400 : 0);
    }
  }

  @Test
  void all_records_count_until_the_handshake_ends() {
    channel.writeInbound(records(16_000, 9_000));
    assertThat(charged()).isEqualTo(25_000);
    channel.writeInbound(records(16_000, 16_000, 16_000));
    assertThat(charged()).isEqualTo(64 << 10);
    handshake.trySuccess(true);
    assertThat(charged()).isZero();
  }

  @Test
  void a_closed_connection_holds_nothing() {
    channel.writeInbound(records(16_000).slice(0, 5));
    assertThat(charged()).isEqualTo(16_000);
    channel.finishAndReleaseAll();
    assertThat(charged()).isZero();
    handshake.cancel(false);
    assertThat(charged()).isZero();
  }
}
