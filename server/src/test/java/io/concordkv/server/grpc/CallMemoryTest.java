package io.concordkv.server.grpc;

import static io.concordkv.server.grpc.WiredClient.framed;
import static io.concordkv.server.grpc.WiredClient.headers;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.budget.MemoryUse;
import io.concordkv.edge.memory.KeyspaceMemory;
import io.concordkv.edge.memory.ShedCalls;
import io.grpc.Metadata;
import io.grpc.Status;
import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// The memory of the requests and the unsent responses of calls.
final class CallMemoryTest {
  private final WiredClient client = new WiredClient();

  @AfterEach
  void close() {
    client.close();
  }

  private WiredClient.Served open(int stream, String method) {
    var served = client.start(stream, headers(method), 1);
    served.call.setOnReadyThreshold(1 << 20);
    served.call.sendHeaders(new Metadata());
    return served;
  }

  /// Sends small responses while the call is ready, and returns their number.
  private static int fill(WiredClient.Served served) {
    int count = 0;
    for (; served.call.isReady(); count++) {
      served.call.sendMessage(new byte[50]);
    }
    return count;
  }

  @Test
  void the_unsent_answers_of_all_streams_have_one_limit_and_count_with_their_overhead() {
    int streams = 30;
    long answers = 0;
    for (int i = 0; i < streams; i++) {
      answers += fill(open(2 * i + 1, "Stream"));
    }
    assertThat(client.budget.usedBytes(MemoryUse.WATCHES))
        .isGreaterThan(answers * KeyspaceMemory.MESSAGE_BYTES)
        .isLessThan(client.budget.limitBytes(MemoryUse.WATCHES) / 4);
    assertThat(fill(open(2 * streams + 1, "Stream"))).as("the rest").isGreaterThan(50);
  }

  @Test
  void a_stream_returns_its_memory_when_its_client_reads() {
    var served = open(1, "Stream");
    client.window(1, 1 << 20);
    assertThat(fill(served)).isGreaterThan(500);
    var _ = client.frames();
    assertThat(served.events).contains("ready");
    assertThat(client.budget.usedBytes(MemoryUse.WATCHES)).isZero();
  }

  @Test
  void a_stream_without_memory_continues_in_small_steps() {
    var served = open(1, "Stream");
    long all = client.budget.freeBytes(MemoryUse.WATCHES);
    client.budget.charge(MemoryUse.WATCHES, all);
    for (int i = 0; i < 3; i++) {
      assertThat(fill(served)).isBetween(1, 4);
      var _ = client.frames();
    }
    client.budget.release(MemoryUse.WATCHES, all);
  }

  @Test
  void a_compressed_request_is_reserved_before_it_is_decompressed() throws IOException {
    var served = client.start(1, headers("Unary").add("grpc-encoding", "gzip"), 1);
    long others = client.budget.freeBytes(MemoryUse.REQUESTS) - 500_000;
    client.budget.charge(MemoryUse.REQUESTS, others);
    client.data(1, framed(1, NetworkCallTest.gzip(new byte[1_000_000])), true);
    client.budget.release(MemoryUse.REQUESTS, others);
    assertThat(client.frames()).singleElement().asString().contains("the limit for requests");
    assertThat(served.messages).isEmpty();
  }

  @Test
  void an_answer_without_direct_memory_ends_its_call() {
    var served = open(1, "Unary");
    var usual = client.server.alloc();
    client.server.config().setAllocator(new Exhausted(0));
    served.call.sendMessage(new byte[10]);
    client.server.config().setAllocator(usual);
    served.call.close(Status.OK, new Metadata());
    assertThat(client.frames().get(1)).contains("grpc-status=14", "no direct memory");
  }

  @Test
  void events_without_direct_memory_reset_only_their_stream() {
    var served = open(1, "Stream");
    var _ = client.frames();
    client.server.config().setAllocator(new Exhausted(1000));
    served.sendEvents(new byte[2000]);
    assertThat(client.frames()).containsExactly("1 reset INTERNAL_ERROR");
    assertThat(client.server.isOpen()).isTrue();
  }

  private static final class Exhausted extends AbstractByteBufAllocator {
    private final int maxBytes;

    Exhausted(int maxBytes) {
      this.maxBytes = maxBytes;
    }

    @Override
    protected ByteBuf newHeapBuffer(int bytes, int mostBytes) {
      return newDirectBuffer(bytes, mostBytes);
    }

    @Override
    protected ByteBuf newDirectBuffer(int bytes, int mostBytes) {
      if (bytes > maxBytes) {
        throw new OutOfMemoryError("on purpose");
      }
      return Unpooled.buffer(bytes, mostBytes);
    }

    @Override
    public boolean isDirectBufferPooled() {
      return false;
    }
  }

  @Test
  void a_tripped_breaker_refuses_a_large_request_while_it_arrives() {
    client.budget.breaker().trip();
    var large = client.start(1, headers("Unary"), 1);
    client.data(1, framed(0, new byte[100_000]), false);
    assertThat(client.frames().getFirst()).contains("grpc-status=8", "circuit breaker");
    assertThat(large.messages).isEmpty();
    var small = client.start(3, headers("Unary"), 1);
    client.data(3, framed(0, new byte[20_000]), true);
    assertThat(small.messages).hasSize(1);
  }

  @Test
  void the_breaker_resets_a_stream_with_unsent_answers() {
    var served = open(1, "Stream");
    served.call.sendMessage(new byte[200_000]);
    var _ = client.frames();
    assertThat(client.budget.breaker().cancelLargest(1)).isOne();
    assertThat(client.frames()).containsExactly("1 reset INTERNAL_ERROR");
    assertThat(served.events).endsWith("cancel");
    assertThat(client.counted).containsExactly(Status.Code.UNAVAILABLE);
  }

  @Test
  void a_shed_read_ends_with_the_reason_or_loses_its_unread_answer() {
    var why = client.budget.account(MemoryUse.ANSWERS, "").refusal(1);
    var running = client.start(1, headers("Unary"), 1);
    client.data(1, framed(0, new byte[1]), true);
    ShedCalls.shed(running.call, why);
    assertThat(client.frames())
        .singleElement()
        .asString()
        .contains("grpc-status=8", "concord-limit")
        .doesNotContain("concord-shed");
    assertThat(running.call.isCancelled()).isTrue();

    var unread = open(3, "Unary");
    unread.call.sendMessage(new byte[500_000]);
    unread.call.close(Status.OK, new Metadata());
    var _ = client.frames();
    ShedCalls.shed(unread.call, why);
    assertThat(client.frames()).containsExactly("3 reset ENHANCE_YOUR_CALM");
  }
}
