package io.concordkv.server.http;

import io.concordkv.edge.arrival.HttpHeaderBytes;
import io.concordkv.edge.clients.ClientConnection;
import io.concordkv.edge.gateway.GatewayRequest;
import io.concordkv.edge.gateway.GatewayResponse;
import io.concordkv.edge.gateway.JsonGateway;
import io.concordkv.edge.gateway.MessageRequests;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.ContinuationWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PongWebSocketFrame;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import io.netty.handler.codec.http.websocketx.WebSocketDecoderConfig;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketFrameAggregator;
import io.netty.handler.codec.http.websocketx.WebSocketHandshakeException;
import io.netty.handler.codec.http.websocketx.WebSocketServerHandshaker13;
import java.util.ArrayList;
import java.util.Map;

/// A call of the JSON gateway over a WebSocket, for web pages: each message from the client has
/// requests, and each message to the client is one line of the response. The connection ends with
/// the call.
///
/// A page cannot set the header `Authorization`. Its token comes as a protocol, after `Bearer`.
final class WebSocketCall extends SimpleChannelInboundHandler<WebSocketFrame>
    implements GatewayResponse, DrainingHandler {
  private static final String BEARER = "Bearer";
  private static final String VERSION = "13";

  private final MessageRequests requests = new MessageRequests(this::readOn);

  /// Writes begin at this handler. At the end of the pipeline, a handler of gRPC would keep them.
  private final ChannelHandlerContext place;

  /// Whether the line that is being sent has begun.
  private boolean inLine;

  /// Whether a request has arrived. Only the thread of the connection uses it.
  private boolean requested;

  /// @param place the handler in front of this one
  private WebSocketCall(ChannelHandlerContext place) {
    this.place = place;
  }

  static boolean isRequested(HttpHeaders headers) {
    return headers.containsValue(HttpHeaderNames.UPGRADE, HttpHeaderValues.WEBSOCKET, true)
        && headers.containsValue(HttpHeaderNames.CONNECTION, HttpHeaderValues.UPGRADE, true);
  }

  /// Makes the connection of `exchange` a WebSocket and runs the method at `path`.
  ///
  /// @param door the handler of HTTP requests, which this call replaces
  static void start(
      HttpExchange exchange, ChannelHandlerContext door, JsonGateway gateway, String path) {
    var headers = exchange.request().headers();
    if (!headers.contains(HttpHeaderNames.SEC_WEBSOCKET_VERSION, VERSION, true)) {
      exchange.answer(
          HttpAnswer.error(426, "use version " + VERSION + " of the WebSocket protocol")
              .with("Sec-WebSocket-Version", VERSION));
      return;
    }
    var config =
        WebSocketDecoderConfig.newBuilder()
            .maxFramePayloadLength((int) Math.min(Integer.MAX_VALUE, gateway.bodyLimitBytes()))
            .build();
    var request =
        new DefaultFullHttpRequest(
            HttpVersion.HTTP_1_1,
            exchange.request().method(),
            exchange.request().uri(),
            Unpooled.EMPTY_BUFFER,
            headers,
            new DefaultHttpHeaders());
    var messages = new WebSocketFrameAggregator(config.maxFramePayloadLength());
    door.pipeline().addBefore(door.name(), null, messages);
    var place = door.pipeline().context(messages);
    try {
      var _ =
          new WebSocketServerHandshaker13("", BEARER, config)
              .handshake(place, request, exchange.headers(), place.newPromise())
              .addListener(done -> {
                if (done.isSuccess()) {
                  var call = new WebSocketCall(place);
                  door.pipeline().replace(door.name(), null, call);
                  call.run(exchange, gateway, path);
                }
              });
    } catch (WebSocketHandshakeException e) {
      door.pipeline().remove(messages);
      exchange.answer(HttpAnswer.error(400, "invalid WebSocket handshake: " + e.getMessage()));
    }
  }

  private void run(HttpExchange exchange, JsonGateway gateway, String path) {
    var headers = new ArrayList<>(exchange.request().headers().entries());
    var protocols =
        exchange.request().headers().get(HttpHeaderNames.SEC_WEBSOCKET_PROTOCOL, "").split(",", 2);
    if (protocols.length == 2 && protocols[0].strip().equals(BEARER)) {
      headers.removeIf(header -> header.getKey().equalsIgnoreCase("Authorization"));
      headers.add(Map.entry("Authorization", BEARER + " " + protocols[1].strip()));
    }
    // As in etcd, the method of the request does not matter.
    gateway.serve(new GatewayRequest("POST", path, headers, exchange.connection()), requests, this);
    readOn();
  }

  private void readOn() {
    place
        .executor()
        .execute(() -> {
          var arrived = place.pipeline().get(HttpHeaderBytes.class);
          if (arrived != null) {
            arrived.decoded();
          }
          place.channel().config().setAutoRead(true);
        });
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, WebSocketFrame frame) {
    switch (frame) {
      case CloseWebSocketFrame _ -> close(WebSocketCloseStatus.NORMAL_CLOSURE);
      case PingWebSocketFrame ping -> {
        var _ = context.writeAndFlush(new PongWebSocketFrame(ping.content().retain()));
      }
      case PongWebSocketFrame _ -> {}
      default -> {
        // The next message arrives when the method has taken this one.
        place.channel().config().setAutoRead(false);
        requested = true;
        requests.add(ByteBufUtil.getBytes(frame.content()));
      }
    }
  }

  /// A call with a request ends by itself when the server stops.
  @Override
  public void drain(ChannelHandlerContext context) {
    if (!requested) {
      close(WebSocketCloseStatus.ENDPOINT_UNAVAILABLE);
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    requests.end();
    context.fireChannelInactive();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    var _ = context.close();
  }

  @Override
  public void answer(int status, Map<String, String> headers, byte[] body) {
    boolean _ = send(body);
    finish();
  }

  /// A message has no status and no headers.
  @Override
  public void start(int status, Map<String, String> headers) {}

  @Override
  public boolean send(byte[] part) {
    int from = 0;
    for (int i = 0; i < part.length; i++) {
      if (part[i] == '\n') {
        sendLine(Unpooled.wrappedBuffer(part, from, i - from), true);
        from = i + 1;
      }
    }
    if (from < part.length) {
      sendLine(Unpooled.wrappedBuffer(part, from, part.length - from), false);
    }
    return place.writeAndFlush(Unpooled.EMPTY_BUFFER).awaitUninterruptibly().isSuccess();
  }

  /// Sends a part of a line. The parts of a line are one message.
  private void sendLine(ByteBuf part, boolean last) {
    var frame =
        inLine
            ? new ContinuationWebSocketFrame(last, 0, part)
            : new TextWebSocketFrame(last, 0, part);
    var _ = place.write(frame);
    inLine = !last;
  }

  @Override
  public void finish() {
    if (inLine) {
      sendLine(Unpooled.EMPTY_BUFFER, true);
    }
    close(WebSocketCloseStatus.NORMAL_CLOSURE);
  }

  private void close(WebSocketCloseStatus status) {
    var _ =
        place
            .writeAndFlush(new CloseWebSocketFrame(status))
            .addListener(_ -> {
              ClientConnection.lingerAtClose(place.channel());
              var _ = place.close();
            });
  }

  @Override
  public void whenGone(Runnable task) {
    var _ = place.channel().closeFuture().addListener(_ -> task.run());
  }
}
