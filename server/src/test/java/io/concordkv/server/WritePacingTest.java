package io.concordkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2ConnectionHandlerBuilder;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// The server's side of an HTTP/2 connection, with a client that accepts any amount at once.
class WritePacingTest {
  private static final int LARGE_BYTES = 5 * WritePacing.ITERATION_BYTES;
  private static final int WINDOW_BYTES = 1 << 30;

  private final Http2ConnectionHandler http2 =
      new Http2ConnectionHandlerBuilder()
          .server(true)
          .frameListener(new Http2FrameAdapter())
          .build();
  private final EmbeddedChannel channel = new EmbeddedChannel(new WritePacing(), http2);

  @BeforeEach
  void openWindows() throws Http2Exception {
    channel.freezeTime();
    channel.writeInbound(Http2CodecUtil.connectionPrefaceBuf());
    var windows = http2.encoder().flowController();
    windows.initialWindowSize(WINDOW_BYTES);
    windows.incrementWindowSize(http2.connection().connectionStream(), WINDOW_BYTES);
  }

  @AfterEach
  void close() {
    channel.unsafe().closeForcibly();
    channel.finishAndReleaseAll();
  }

  @Test
  void a_large_answer_leaves_completely_in_many_turns() throws Http2Exception {
    var _ = answer(1, LARGE_BYTES);

    int total = 0;
    for (int sent = sentBytes(); sent > 0; sent = nextTurn()) {
      assertThat(sent).isLessThan(2 * WritePacing.ITERATION_BYTES);
      total += sent;
    }
    assertThat(total).isGreaterThan(LARGE_BYTES);
  }

  @Test
  void a_small_answer_passes_a_large_one_in_the_next_turn() throws Http2Exception {
    var large = answer(1, LARGE_BYTES);
    var small = answer(3, 10);

    var _ = nextTurn();

    assertThat(small.isSuccess()).isTrue();
    assertThat(large.isDone()).isFalse();
  }

  private ChannelFuture answer(int stream, int bytes) throws Http2Exception {
    var _ = http2.connection().remote().createStream(stream, false);
    var data = Unpooled.wrappedBuffer(new byte[bytes]);
    var context = channel.pipeline().context(http2);
    var sent = http2.encoder().writeData(context, stream, data, 0, true, channel.newPromise());
    channel.flush();
    return sent;
  }

  private int nextTurn() {
    channel.advanceTimeBy(1, TimeUnit.MILLISECONDS);
    channel.runPendingTasks();
    channel.runPendingTasks(); // the change of the flag is announced by a task
    return sentBytes();
  }

  private int sentBytes() {
    int total = 0;
    for (ByteBuf part = channel.readOutbound(); part != null; part = channel.readOutbound()) {
      total += part.readableBytes();
      part.release();
    }
    return total;
  }
}
