package io.concordkv.server;

import io.concordkv.base.Bytes;
import io.concordkv.server.arrival.ArrivingRequest;
import io.concordkv.server.arrival.ConnectionArrivals;
import io.concordkv.server.arrival.HttpHeaderBytes;
import io.concordkv.server.wire.NetworkLimits;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.timeout.ReadTimeoutHandler;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Serves one HTTP/1.1 connection. It passes the requests to [HttpPaths] one at a time, in order.
/// It stops reading while a request is pending. Request bodies are skipped, except for the gateway.
final class HttpConnection extends SimpleChannelInboundHandler<HttpObject> {
  /// Time limit for reading the rest of a request after the last response.
  private static final long LINGER_MILLIS = 500;

  private final HttpPaths paths;
  private final Consumer<HttpExchange> server;

  /// Requests that arrived in the same read as the pending one.
  private final ArrayDeque<HttpMessage> waiting = new ArrayDeque<>();

  private boolean answering;

  /// The request whose body is arriving.
  private @Nullable HttpRequest arriving;

  /// The body, if it is needed.
  private @Nullable ByteArrayOutputStream body;

  private long bodyBytes;

  /// The bytes of bodies that count for the limit of the process.
  private long heldBytes;

  private final ConnectionArrivals arrivals;
  private final HttpHeaderBytes arrivingHeaders;
  private final ArrivingRequest arrivingBody;

  /// Whether the connection is closing. Further input is discarded.
  private boolean ending;

  HttpConnection(HttpPaths paths) {
    this(paths, exchange -> paths.front().serve(exchange));
  }

  /// @param server serves each request
  HttpConnection(HttpPaths paths, Consumer<HttpExchange> server) {
    this.paths = paths;
    this.server = server;
    arrivals = new ConnectionArrivals(paths.arrivals());
    arrivingHeaders = new HttpHeaderBytes(arrivals);
    arrivingBody = arrivals.begin();
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    arrivals.attach(context.channel());
    context.pipeline().addBefore(OnePort.PROTOCOL, null, arrivingHeaders);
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

  private void begin(ChannelHandlerContext context, HttpRequest request) {
    var refusal = refusal(request);
    boolean reads = refusal == null && paths.front().readsBody(request.uri());
    if (refusal != null) {
      refuse(context, request, HttpAnswer.error(refusal.code(), refusal.toString()));
    } else if (HttpUtil.is100ContinueExpected(request) && !reads) {
      // After a response, the client does not send the body that it announced, so no request can
      // follow.
      take(context, message(request, false));
    } else {
      if (HttpUtil.is100ContinueExpected(request)) {
        var _ =
            context.writeAndFlush(
                new DefaultFullHttpResponse(
                    HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE, Unpooled.EMPTY_BUFFER));
      }
      arriving = request;
      bodyBytes = 0;
      body = reads ? new ByteArrayOutputStream() : null;
    }
  }

  private HttpMessage message(HttpRequest request, boolean keepAlive) {
    return new HttpMessage(
        request.method(),
        request.uri(),
        request.headers(),
        keepAlive,
        request.protocolVersion().isKeepAliveDefault(),
        body == null ? Bytes.EMPTY : Bytes.wrap(body.toByteArray()));
  }

  private void receive(ChannelHandlerContext context, HttpContent part) {
    var request = arriving;
    int size = part.content().readableBytes();
    if (request == null) {
      return;
    }
    bodyBytes += size;
    if (body == null) {
      if (bodyBytes > NetworkLimits.HTTP_BODY_BYTES) {
        var _ = context.close();
        return;
      }
    } else {
      if (bodyBytes > paths.front().bodyLimitBytes()) {
        refuse(context, request, HttpAnswer.tooLarge(paths.front().bodyLimitBytes()));
        return;
      }
      if (!paths.bodies().add(size)) {
        refuse(context, request, HttpAnswer.tooManyRequests());
        return;
      }
      heldBytes += size;
      // The buffer of the body grows by doubling.
      if (!arrivingBody.add(2L * size)) {
        refuse(context, request, HttpAnswer.tooManyRequests());
        return;
      }
      try {
        part.content().getBytes(part.content().readerIndex(), body, size);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    if (part instanceof LastHttpContent) {
      take(context, message(request, HttpUtil.isKeepAlive(request)));
      arrivingBody.end();
      arriving = null;
      body = null;
    }
  }

  /// Ends the connection after an error response.
  private void refuse(ChannelHandlerContext context, HttpRequest request, HttpAnswer answer) {
    arriving = null;
    arrivingBody.end();
    body = null;
    ending = true;
    new HttpExchange(context, message(request, false), () -> end(context)).answer(answer);
  }

  private void take(ChannelHandlerContext context, HttpMessage request) {
    waiting.add(request);
    if (!answering) {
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
            && !HttpUtil.is100ContinueExpected(request);
    return unknown ? HttpResponseStatus.EXPECTATION_FAILED : null;
  }

  private void next(ChannelHandlerContext context) {
    var request = waiting.poll();
    answering = request != null;
    context.channel().config().setAutoRead(!answering);
    if (request != null) {
      if (paths.front().readsBody(request.uri())) {
        // The client of a stream may be silent for as long as it likes.
        context.pipeline().remove(ReadTimeoutHandler.class);
      }
      server.accept(new HttpExchange(context, request, () -> answered(context, request)));
    }
  }

  private void answered(ChannelHandlerContext context, HttpMessage request) {
    // None is left if the client has closed the connection.
    long freed = Math.min(heldBytes, request.body().length());
    paths.bodies().remove(freed);
    heldBytes -= freed;
    if (context.pipeline().get(ReadTimeoutHandler.class) == null && !context.isRemoved()) {
      context
          .pipeline()
          .addBefore(
              context.name(), null, new ReadTimeoutHandler(NetworkLimits.HTTP_SILENCE_SECONDS));
    }
    if (request.keepAlive()) {
      next(context);
    } else {
      ending = true;
      end(context);
    }
  }

  /// Closes the connection after the last response. Closing it with unread input would send a
  /// reset, and the client might lose the response.
  private static void end(ChannelHandlerContext context) {
    var tls = context.pipeline().get(SslHandler.class);
    if (tls != null) {
      var _ = tls.closeOutbound();
    }
    if (context.channel() instanceof DuplexChannel channel && channel.isActive()) {
      var _ = channel.shutdownOutput();
      var _ =
          context
              .executor()
              .schedule(
                  () -> {
                    var _ = context.close();
                  },
                  LINGER_MILLIS,
                  TimeUnit.MILLISECONDS);
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    arrivingBody.end();
    paths.bodies().remove(heldBytes);
    heldBytes = 0;
    context.fireChannelInactive();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    var _ = context.close();
  }
}
