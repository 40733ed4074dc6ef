package io.concordkv.server.http;

import io.concordkv.edge.clients.ClientConnection;
import io.concordkv.edge.gateway.GatewayResponse;
import io.concordkv.edge.gateway.JsonGateway;
import io.concordkv.edge.secure.ClientCertificate;
import io.grpc.Attributes;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A request and its response. Any thread may respond, but only one at a time.
public final class HttpExchange implements GatewayResponse {
  private static final Logger LOG = LoggerFactory.getLogger(HttpExchange.class);

  /// A server in Go announces the length of smaller bodies only.
  private static final int LARGE_BYTES = 2048;

  /// A page may load the files of its own member, and call it. It cannot be framed, and cannot make
  /// markup of a text.
  private static final String POLICY =
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self';"
          + " connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none';"
          + " require-trusted-types-for 'script'";

  /// The way of a response to its client: an HTTP/1.1 connection or an HTTP/2 stream.
  interface Output {
    ChannelFuture write(HttpObject part);

    /// Completes when no more can be written.
    ChannelFuture closeFuture();

    /// Ends the response so that the client sees that it is incomplete.
    void abort();
  }

  private final ChannelHandlerContext context;
  private final Output output;
  private final HttpMessage request;
  private final RequestBody memory;
  private final Consumer<Boolean> ended;
  private final Map<String, String> headers = new TreeMap<>();
  private @Nullable ChannelFutureListener gone;
  private volatile boolean keepAlive;

  /// @param memory counts large parts of the response until the client has them
  /// @param ended runs on the thread of the connection when the response is written. It learns
  ///   whether another request may follow
  HttpExchange(
      ChannelHandlerContext context,
      Output output,
      HttpMessage request,
      RequestBody memory,
      Consumer<Boolean> ended) {
    this.context = context;
    this.output = output;
    this.request = request;
    this.memory = memory;
    this.ended = ended;
    keepAlive = request.keepAlive();
    var connection = ClientConnection.of(context.channel());
    if (connection != null) {
      // Clients of HTTP share a pool of connections, so the latest request describes it.
      var _ = connection.countCall();
      connection.describe(
          WebSocketCall.isRequested(request.headers()) ? "WebSocket" : "HTTP",
          request.headers().get(HttpHeaderNames.USER_AGENT));
    }
  }

  public HttpMessage request() {
    return request;
  }

  /// The common name of the client's certificate, which proves no user, or null if it has none.
  public @Nullable String certificateName() {
    return ClientCertificate.commonName(context.channel());
  }

  /// The address and the connection of the client.
  public Attributes connection() {
    return ClientConnection.addTo(Attributes.EMPTY, context.channel());
  }

  /// Whether the connection has TLS.
  boolean secure() {
    return context.pipeline().get(io.netty.handler.ssl.SslHandler.class) != null;
  }

  /// Makes this the last response of its HTTP/1.1 connection.
  void endConnection() {
    keepAlive = false;
  }

  /// Adds `header` to the response.
  public void header(String header, String value) {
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
    var body = answer.body().sharedArray();
    if (hold(body)) {
      complete(answer.status(), answer.headers(), body);
    } else {
      answer(HttpAnswer.tooManyRequests());
    }
  }

  /// The call has taken effect, so it must not end as `too many requests`.
  @Override
  public void answer(int status, Map<String, String> more, byte[] body) {
    if (hold(body)) {
      complete(status, more, body);
    } else {
      output.abort();
    }
  }

  private boolean hold(byte[] part) {
    return part.length <= LARGE_BYTES || memory.hold(part.length);
  }

  private void complete(int status, Map<String, String> more, byte[] body) {
    boolean head = request.method().equals(HttpMethod.HEAD);
    ByteBuf content = head ? Unpooled.EMPTY_BUFFER : Unpooled.wrappedBuffer(body);
    var response =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(status), content);
    addHeaders(response, more);
    if (body.length > LARGE_BYTES && request.chunked()) {
      HttpUtil.setTransferEncodingChunked(response, true);
    } else if (!request.chunked() || !HttpUtil.isTransferEncodingChunked(response)) {
      HttpUtil.setTransferEncodingChunked(response, false);
      response.headers().setInt(HttpHeaderNames.CONTENT_LENGTH, body.length);
    }
    finish(response);
  }

  @Override
  public void start(int status, Map<String, String> more) {
    // Without chunks, only the end of the connection can end the body.
    if (!request.chunked()) {
      endConnection();
    }
    var response =
        new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(status));
    addHeaders(response, more);
    HttpUtil.setTransferEncodingChunked(response, request.chunked());
    var _ = output.write(response);
  }

  private void addHeaders(HttpResponse response, Map<String, String> more) {
    headers.forEach(response.headers()::set);
    more.forEach(response.headers()::set);
    // No browser may guess that a response with a stored value is a page.
    var type = more.getOrDefault("Content-Type", HttpAnswer.TEXT);
    response.headers().set("Content-Type", type).set("X-Content-Type-Options", "nosniff");
    if (!type.startsWith("application/json") && !type.startsWith("text/plain")) {
      response.headers().set("Content-Security-Policy", POLICY);
    }
    if (!keepAlive) {
      response.headers().set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
    } else if (!request.chunked()) {
      response.headers().set(HttpHeaderNames.CONNECTION, HttpHeaderValues.KEEP_ALIVE);
    }
  }

  @Override
  public boolean send(byte[] part) {
    if (!hold(part)) {
      output.abort();
      return false;
    }
    var written = output.write(new DefaultHttpContent(Unpooled.wrappedBuffer(part)));
    boolean sent = written.awaitUninterruptibly().isSuccess();
    memory.free(part.length > LARGE_BYTES ? part.length : 0);
    return sent;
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
      var _ = output.closeFuture().removeListener(gone);
    }
    var _ = output.write(last).addListener(_ -> ended.accept(keepAlive));
  }

  @Override
  public void whenGone(Runnable task) {
    gone = _ -> task.run();
    var _ = output.closeFuture().addListener(gone);
  }
}
