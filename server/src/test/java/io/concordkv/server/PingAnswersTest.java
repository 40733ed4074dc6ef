package io.concordkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.DefaultHttp2FrameWriter;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PingAnswersTest {
  private final EmbeddedChannel channel =
      new EmbeddedChannel(new PingAnswers(), new ChannelInboundHandlerAdapter());

  @BeforeEach
  void freezeTime() {
    channel.freezeTime();
  }

  @AfterEach
  void close() {
    channel.finishAndReleaseAll();
  }

  @Test
  void an_answer_leaves_with_the_next_frame_and_before_it() {
    ping(true);
    assertThat(channel.outboundMessages()).isEmpty();

    channel.writeOutbound(Unpooled.wrappedBuffer(new byte[9]));

    assertThat(channel.outboundMessages())
        .map(frame -> ((ByteBuf) frame).readableBytes())
        .containsExactly(17, 9);
  }

  @Test
  void each_answer_on_a_silent_connection_leaves_after_the_delay() {
    for (int sent = 0; sent < 2; sent++) {
      ping(true);
      assertThat(channel.outboundMessages()).hasSize(sent);

      channel.advanceTimeBy(PingAnswers.MAX_DELAY_MILLIS, TimeUnit.MILLISECONDS);
      channel.runPendingTasks();

      assertThat(channel.outboundMessages()).hasSize(sent + 1);
    }
  }

  @Test
  void only_one_answer_waits() {
    ping(true);
    ping(true);

    assertThat(channel.outboundMessages()).hasSize(2);
  }

  @Test
  void a_ping_of_the_server_leaves_at_once() {
    ping(false);

    assertThat(channel.outboundMessages()).hasSize(1);
  }

  private void ping(boolean answer) {
    try (var frames = new DefaultHttp2FrameWriter()) {
      var _ = frames.writePing(channel.pipeline().lastContext(), answer, 1, channel.newPromise());
    }
    channel.flush();
  }
}
