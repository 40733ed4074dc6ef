package io.concordkv.server;

import io.concordkv.server.gateway.GatewayResponse;
import io.concordkv.server.gateway.JsonGateway;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A request and its response. Any thread may respond, but only one at a time.
final class HttpExchange implements GatewayResponse {
  private static final Logger LOG = LoggerFactory.getLogger(HttpExchange.class);

  /// A server in Go announces the length of smaller bodies only.
  private static final int LARGE_BYTES = 2048;

  private final ChannelHandlerContext context;
  private final HttpMessage request;
  private final Runnable ended;
  private final Map<String, String> headers = new TreeMap<>();
  private @Nullable ChannelFutureListener gone;

  /// @param ended runs on the thread of the connection when the response is written
  HttpExchange(ChannelHandlerContext context, HttpMessage request, Runnable ended) {
    this.context = context;
    this.request = request;
    this.ended = ended;
  }

  HttpMessage request() {
    return request;
  }

  SocketAddress client() {
    return context.channel().remoteAddress();
  }

  /// Whether the connection has TLS.
  boolean secure() {
    return context.pipeline().get(io.netty.handler.ssl.SslHandler.class) != null;
  }

  /// Adds `header` to the response.
  void header(String header, String value) {
    headers.put(header, value);
  }

  /// The headers that every response to this request has.
  HttpHeaders headers() {
    var all = new DefaultHttpHeaders();
    headers.forEach(all::set);
    return all;
  }

  /// Runs the method at `path` over a WebSocket, which the connection becomes.
  void upgrade(JsonGateway gateway, String path) {
    context.executor().execute(() -> WebSocketCall.start(this, context, gateway, path));
  }

  void answer(HttpAnswer answer) {
    answer(answer.status(), answer.headers(), answer.body().getBytes(StandardCharsets.UTF_8));
  }

  @Override
  public void answer(int status, Map<String, String> more, byte[] body) {
    boolean head = request.method().equals(HttpMethod.HEAD);
    ByteBuf content = head ? Unpooled.EMPTY_BUFFER : Unpooled.wrappedBuffer(body);
    var response =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(status), content);
    addHeaders(response, more);
    if (body.length > LARGE_BYTES && request.chunked()) {
      HttpUtil.setTransferEncodingChunked(response, true);
    } else if (!HttpUtil.isTransferEncodingChunked(response)) {
      response.headers().setInt(HttpHeaderNames.CONTENT_LENGTH, body.length);
    }
    HttpUtil.setKeepAlive(response, request.keepAlive());
    finish(response);
  }

  @Override
  public void start(int status, Map<String, String> more) {
    var response =
        new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(status));
    addHeaders(response, more);
    HttpUtil.setTransferEncodingChunked(response, request.chunked());
    HttpUtil.setKeepAlive(response, request.keepAlive() && request.chunked());
    var _ = context.write(response);
  }

  private void addHeaders(HttpResponse response, Map<String, String> more) {
    headers.forEach(response.headers()::set);
    more.forEach(response.headers()::set);
  }

  @Override
  public boolean send(byte[] part) {
    return context
        .writeAndFlush(new DefaultHttpContent(Unpooled.wrappedBuffer(part)))
        .awaitUninterruptibly()
        .isSuccess();
  }

  @Override
  public void finish() {
    finish(LastHttpContent.EMPTY_LAST_CONTENT);
  }

  private void finish(HttpObject last) {
    try {
      context.executor().execute(() -> write(last));
    } catch (RejectedExecutionException e) {
      LOG.debug("response dropped: the server has stopped", e);
    }
  }

  private void write(HttpObject last) {
    if (gone != null) {
      var _ = context.channel().closeFuture().removeListener(gone);
    }
    var _ = context.writeAndFlush(last).addListener(_ -> ended.run());
  }

  @Override
  public void whenGone(Runnable task) {
    gone = _ -> task.run();
    var _ = context.channel().closeFuture().addListener(gone);
  }
}
