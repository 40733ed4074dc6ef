package io.concordkv.edge.arrival;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryUse;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class ArrivalMemoryTest {
  private static final int LIMIT_BYTES = 1000;
  private static final int HEADERS = 1;
  private static final int CONTINUATION = 9;
  private static final int END_HEADERS = 4;

  private long nanos;
  private final ArrivalMemory memory = new ArrivalMemory(budget(), () -> nanos);
  private final List<String> disconnected = new ArrayList<>();

  /// A budget in which other requests leave [#LIMIT_BYTES].
  private static MemoryBudget budget() {
    var budget = MemoryBudget.ofHeap(128 << 20);
    budget.charge(MemoryUse.REQUESTS, budget.freeBytes(MemoryUse.REQUESTS) - LIMIT_BYTES);
    return budget;
  }

  private ConnectionArrivals connection(String name) {
    var connection = new ConnectionArrivals(memory);
    connection.attach(reason -> {
      assertThat(reason).contains("400 bytes of requests have been incomplete");
      disconnected.add(name);
    });
    return connection;
  }

  private void run(int seconds) {
    for (int i = 0; i < seconds; i++) {
      nanos += Duration.ofSeconds(1).toNanos();
      memory.tick();
    }
  }

  @Test
  void a_connection_may_hold_as_much_as_is_free_for_others() {
    var greedy = connection("greedy").begin();
    assertThat(greedy.add(500)).isTrue();
    assertThat(greedy.add(1)).isFalse();
    var second = connection("second").begin();
    assertThat(second.add(250)).isTrue();
    assertThat(second.add(1)).isFalse();
    assertThat(connection("third").begin().add(100)).isTrue();
    greedy.end();
    assertThat(second.add(100)).isTrue();
  }

  @Test
  void requests_that_stay_incomplete_are_disconnected_when_memory_is_short() {
    var slow = connection("slow").begin();
    assertThat(slow.add(400)).isTrue();
    run(20);
    assertThat(disconnected).as("there is enough memory").isEmpty();

    var busy = connection("busy");
    for (int i = 0; i < 20; i++) {
      var quick = busy.begin();
      assertThat(quick.add(290)).isTrue();
      run(1);
      quick.end();
      if (i == 10) {
        assertThat(disconnected).contains("slow").doesNotContain("busy");
      }
    }
  }

  private static ByteBuf frame(int type, int flags, int length) {
    return Unpooled.buffer()
        .writeMedium(length)
        .writeByte(type)
        .writeByte(flags)
        .writeInt(1)
        .writeZero(length);
  }

  private static String written(EmbeddedChannel channel) {
    ByteBuf answer = channel.readOutbound();
    assertThat(answer).as("an answer").isNotNull();
    return answer.toString(StandardCharsets.ISO_8859_1);
  }

  /// Sends `bytes` in pieces of 7 bytes.
  private static void send(EmbeddedChannel channel, ByteBuf bytes) {
    while (bytes.isReadable() && channel.isOpen()) {
      channel.writeInbound(bytes.readRetainedSlice(Math.min(7, bytes.readableBytes())));
    }
  }

  @Test
  void headers_of_many_frames_have_a_limit() {
    var connection = connection("http2");
    var channel = new EmbeddedChannel(new HeaderBlocks(connection, () -> 1));
    channel.freezeTime();
    send(
        channel, Unpooled.copiedBuffer("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", StandardCharsets.UTF_8));
    for (int call = 0; call < 10; call++) {
      send(channel, frame(HEADERS, 0, 200));
      assertThat(connection.bytes()).isEqualTo(209);
      send(channel, frame(CONTINUATION, END_HEADERS, 200));
      assertThat(connection.bytes()).isZero();
    }
    send(channel, frame(HEADERS, 0, 200));
    send(channel, frame(CONTINUATION, 0, 200));
    assertThat(channel.isOpen()).isTrue();
    send(channel, frame(CONTINUATION, 0, 200));
    assertThat(written(channel)).endsWith("etcdserver: too many requests");
    channel.advanceTimeBy(1, TimeUnit.SECONDS);
    channel.runPendingTasks();
    assertThat(channel.isOpen()).isFalse();
    assertThat(connection.bytes()).isZero();
  }

  @Test
  void only_headers_of_many_frames_are_decoded_by_one_thread_at_a_time() {
    var exclusive = new ArrayList<Boolean>();
    var decoder =
        new SimpleChannelInboundHandler<ByteBuf>() {
          @Override
          protected void channelRead0(ChannelHandlerContext context, ByteBuf read) {
            exclusive.add(LargeHeaders.isDecoding());
          }
        };
    var channel = new EmbeddedChannel(new HeaderBlocks(connection("http2"), () -> 1), decoder);
    channel.writeInbound(Unpooled.wrappedBuffer(new byte[24]), frame(HEADERS, END_HEADERS, 200));
    channel.writeInbound(frame(HEADERS, 0, 200));
    var last = frame(CONTINUATION, END_HEADERS, 200);
    channel.writeInbound(last.readRetainedSlice(100));
    channel.writeInbound(Unpooled.wrappedBuffer(last, frame(HEADERS, END_HEADERS, 200)));
    channel.writeInbound(frame(HEADERS, END_HEADERS, 200));
    assertThat(exclusive).containsExactly(false, false, false, true, true, false);
  }

  @Test
  void incomplete_headers_of_http_1_have_a_limit() {
    var connection = connection("http1");
    var headers = new HttpHeaderBytes(connection);
    var channel = new EmbeddedChannel(headers);
    int included = 2 << 10;
    send(channel, Unpooled.wrappedBuffer(new byte[included]));
    assertThat(connection.bytes()).as("the size of a probe").isZero();
    send(channel, Unpooled.wrappedBuffer(new byte[400]));
    assertThat(connection.bytes()).isEqualTo(400);
    headers.decoded();
    assertThat(connection.bytes()).isZero();
    send(channel, Unpooled.wrappedBuffer(new byte[included + 600]));
    assertThat(written(channel)).startsWith("HTTP/1.1 429 ");
    assertThat(channel.isOpen()).isFalse();
    assertThat(connection.bytes()).isZero();
  }
}
