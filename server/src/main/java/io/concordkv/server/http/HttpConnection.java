package io.concordkv.server.http;

import io.concordkv.edge.arrival.ConnectionArrivals;
import io.concordkv.edge.arrival.HttpHeaderBytes;
import io.concordkv.edge.clients.ClientConnection;
import io.concordkv.edge.wire.NetworkLimits;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import io.netty.handler.timeout.ReadTimeoutHandler;
import java.util.ArrayDeque;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Serves one HTTP/1.1 connection. It passes the requests to [HttpPaths] one at a time, in order.
/// It stops reading while a request is pending. Request bodies are skipped, except for the gateway.
public final class HttpConnection extends SimpleChannelInboundHandler<HttpObject>
    implements DrainingHandler {
  /// The name of the handler that decodes the protocol of a connection.
  public static final String DECODER = "protocol";

  /// The decoder keeps a buffer for the longest line. So larger headers count as a body does, and
  /// their connection ends with the response.
  private static final int LARGE_HEADER_BYTES = 8 << 10;

  private static final int HEADER_COPIES = 3;

  /// The form of a target that clients send to proxies: scheme, host, and the path with the query.
  private static final Pattern ABSOLUTE =
      Pattern.compile("(?i)https?://(?:[^/?@]*@)?([^/?]*)/?(.*)", Pattern.DOTALL);

  private final HttpService http;

  /// The complete requests without a response. The first one is being served; the others arrived in
  /// the same read.
  private final ArrayDeque<Received> open = new ArrayDeque<>();

  /// The request whose body is arriving.
  private @Nullable Arriving arriving;

  private final ConnectionArrivals arrivals;
  private final HttpHeaderBytes arrivingHeaders;

  /// Whether the connection is closing. Further input is discarded.
  private boolean ending;

  /// Whether the server is stopping.
  private boolean draining;

  /// The exchange of the first open request.
  private @Nullable HttpExchange serving;

  private record Arriving(HttpRequest request, RequestBody body, boolean keepAlive) {}

  /// @param refusal the response if the request is not to be served
  private record Received(HttpMessage message, RequestBody body, @Nullable HttpAnswer refusal) {}

  public HttpConnection(HttpService http) {
    this.http = http;
    arrivals = new ConnectionArrivals(http.paths().arrivals());
    arrivingHeaders = new HttpHeaderBytes(arrivals);
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    arrivals.attach(context.channel());
    context.channel().config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
    context.pipeline().addBefore(DECODER, null, arrivingHeaders);
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, HttpObject part) {
    arrivingHeaders.decoded();
    if (ending) {
      return;
    }
    if (part instanceof HttpRequest request) {
      begin(context, request);
    }
    if (part instanceof HttpContent body) {
      receive(context, body);
    }
  }

  /// Tools such as `nc` end their output after a request, and wait for the response. A call of the
  /// gateway may be endless, so it ends as if its client had left.
  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof ChannelInputShutdownEvent) {
      ending = true;
      var front = http.paths().front();
      if (open.isEmpty() || open.stream().anyMatch(each -> front.readsBody(each.message.uri()))) {
        var _ = context.close();
      }
    }
    context.fireUserEventTriggered(event);
  }

  private void begin(ChannelHandlerContext context, HttpRequest request) {
    var absolute = ABSOLUTE.matcher(request.uri());
    var refusal = refusal(request);
    if (refusal == null && absolute.matches()) {
      request.headers().set(HttpHeaderNames.HOST, absolute.group(1));
      request.setUri("/" + absolute.group(2));
    }
    long bytes =
        request.uri().length() + RequestBody.bytes(request.headers()::iteratorCharSequence);
    boolean large = bytes > LARGE_HEADER_BYTES;
    var body = new RequestBody(http.paths(), request.uri(), arrivals.begin());
    var begun = new Arriving(request, body, !large && HttpUtil.isKeepAlive(request));
    if (refusal != null) {
      take(context, begun, false, HttpAnswer.of(refusal));
    } else if (large && !body.hold(HEADER_COPIES * bytes)) {
      take(context, begun, false, HttpAnswer.tooManyRequests());
    } else if (HttpUtil.is100ContinueExpected(request) && !begun.body.isNeeded()) {
      // After a response, the client does not send the body that it announced, so no request can
      // follow.
      take(context, begun, false, null);
    } else {
      if (HttpUtil.is100ContinueExpected(request)) {
        var _ =
            context.writeAndFlush(
                new DefaultFullHttpResponse(
                    HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE, Unpooled.EMPTY_BUFFER));
      }
      arriving = begun;
    }
  }

  private void receive(ChannelHandlerContext context, HttpContent part) {
    var begun = arriving;
    if (begun == null) {
      return;
    }
    var refusal =
        part.decoderResult().isSuccess()
            ? begun.body.add(part.content())
            : HttpAnswer.of(HttpResponseStatus.BAD_REQUEST);
    if (refusal != null) {
      take(context, begun, false, refusal);
    } else if (part instanceof LastHttpContent) {
      take(context, begun, begun.keepAlive, null);
    }
  }

  /// Queues a request for its response.
  private void take(
      ChannelHandlerContext context,
      Arriving begun,
      boolean keepAlive,
      @Nullable HttpAnswer refusal) {
    var request = begun.request;
    if (refusal != null) {
      begun.body.discard();
    }
    var message =
        new HttpMessage(
            request.method(),
            request.uri(),
            request.headers(),
            keepAlive,
            request.protocolVersion().isKeepAliveDefault(),
            begun.body.complete());
    arriving = null;
    ending = !keepAlive;
    open.add(new Received(message, begun.body, refusal));
    if (open.size() == 1) {
      next(context);
    }
  }

  private static @Nullable HttpResponseStatus refusal(HttpRequest request) {
    var problem = request.decoderResult().cause();
    if (problem instanceof TooLongHttpHeaderException
        || problem instanceof TooLongHttpLineException) {
      return HttpResponseStatus.REQUEST_HEADER_FIELDS_TOO_LARGE;
    }
    if (problem != null) {
      return HttpResponseStatus.BAD_REQUEST;
    }
    boolean unknown =
        request.headers().contains(HttpHeaderNames.EXPECT)
            && !request.headers().contains(HttpHeaderNames.EXPECT, HttpHeaderValues.CONTINUE, true);
    return unknown ? HttpResponseStatus.EXPECTATION_FAILED : null;
  }

  private void next(ChannelHandlerContext context) {
    var request = open.peek();
    context.channel().config().setAutoRead(request == null);
    if (request == null) {
      return;
    }
    var exchange =
        new HttpExchange(
            context,
            new Output(context),
            request.message,
            request.body,
            keepAlive -> answered(context, request, keepAlive));
    serving = exchange;
    if (draining) {
      exchange.endConnection();
    }
    if (request.refusal != null) {
      exchange.answer(request.refusal);
      return;
    }
    if (http.paths().front().readsBody(request.message.uri())) {
      // The client of a stream may be silent for as long as it likes.
      context.pipeline().remove(ReadTimeoutHandler.class);
    }
    http.serve(exchange);
  }

  private record Output(ChannelHandlerContext context) implements HttpExchange.Output {
    /// The headers leave with the first part of the body.
    @Override
    public ChannelFuture write(HttpObject part) {
      return part instanceof HttpContent ? context.writeAndFlush(part) : context.write(part);
    }

    @Override
    public ChannelFuture closeFuture() {
      return context.channel().closeFuture();
    }

    @Override
    public void abort() {
      var _ = context.close();
    }
  }

  private void answered(ChannelHandlerContext context, Received request, boolean keepAlive) {
    request.body.release();
    serving = null;
    if (open.poll() == null) {
      // The client has left.
      return;
    }
    if (context.pipeline().get(ReadTimeoutHandler.class) == null && !context.isRemoved()) {
      context
          .pipeline()
          .addBefore(
              context.name(), null, new ReadTimeoutHandler(NetworkLimits.HTTP_SILENCE_SECONDS));
    }
    if (keepAlive && !(ending && open.isEmpty())) {
      next(context);
    } else {
      ending = true;
      ClientConnection.lingerAtClose(context.channel());
      var _ = context.close();
    }
  }

  /// Requests that the client has sent ahead are not executed.
  @Override
  public void drain(ChannelHandlerContext context) {
    draining = true;
    if (serving != null) {
      serving.endConnection();
    } else if (arriving == null) {
      var _ = context.close();
    }
  }

  /// The connection has ended, or has become a WebSocket.
  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    context.channel().config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, false);
    ending = true;
    if (arriving != null) {
      arriving.body.release();
    }
    open.forEach(request -> request.body.release());
    open.clear();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    var _ = context.close();
  }
}
