package io.concordkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.edge.arrival.ArrivalMemory;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.server.http.HttpPaths;
import io.concordkv.server.http.HttpService;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.DefaultHttp2FrameWriter;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Settings;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// The handlers that a port installs for a connection.
@Timeout(120)
class OnePortIT {
  private static final int LARGE_BYTES = 5 * WritePacing.ITERATION_BYTES;
  private static final int WINDOW_BYTES = 1 << 30;

  @Test
  @SuppressWarnings("NullAway") // the request reaches none of the paths
  void a_large_answer_in_http_2_leaves_in_turns(@TempDir Path directory) {
    try (var server = LiveServer.open(directory, NodeConfig.DEFAULT, same -> same)) {
      var node = server.node();
      var switches = new HttpPaths.Switches(false, false);
      var arrivals = ArrivalMemory.of(node.memory());
      var http =
          new HttpService(
              new HttpPaths(
                  "test", node.memory(), null, null, null, switches, null, arrivals, List.of()),
              exchange -> exchange.answer(200, Map.of(), new byte[LARGE_BYTES]));
      var listen = ListenAddress.plain(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      var connection = new EmbeddedChannel(OnePort.open(http, null, listen, null));
      connection.freezeTime();

      connection.writeInbound(requestWithOpenWindows());

      int total = 0;
      for (int sent = sentBytes(connection); sent > 0; sent = nextTurn(connection)) {
        assertThat(sent).isLessThan(3 * WritePacing.ITERATION_BYTES);
        total += sent;
      }
      assertThat(total).isGreaterThan(LARGE_BYTES);
      connection.unsafe().closeForcibly();
      connection.finishAndReleaseAll();
    }
  }

  private static Object[] requestWithOpenWindows() {
    var client = new EmbeddedChannel(new ChannelInboundHandlerAdapter());
    var context = client.pipeline().firstContext();
    var headers = new DefaultHttp2Headers().method("GET").scheme("http").authority("a").path("/");
    try (var frames = new DefaultHttp2FrameWriter()) {
      var settings = new Http2Settings().initialWindowSize(WINDOW_BYTES);
      var _ = context.write(Http2CodecUtil.connectionPrefaceBuf());
      var _ = frames.writeSettings(context, settings, client.newPromise());
      var _ = frames.writeWindowUpdate(context, 0, WINDOW_BYTES, client.newPromise());
      var _ = frames.writeHeaders(context, 1, headers, 0, true, client.newPromise());
    }
    client.flush();
    return client.outboundMessages().toArray();
  }

  private static int nextTurn(EmbeddedChannel connection) {
    connection.advanceTimeBy(1, TimeUnit.MILLISECONDS);
    connection.runPendingTasks();
    connection.runPendingTasks(); // the change of the flag is announced by a task
    return sentBytes(connection);
  }

  private static int sentBytes(EmbeddedChannel connection) {
    int total = 0;
    for (ByteBuf part = connection.readOutbound(); part != null; part = connection.readOutbound()) {
      total += part.readableBytes();
      part.release();
    }
    return total;
  }
}
