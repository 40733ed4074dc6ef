package io.concordkv.server.http;

import io.concordkv.base.Bytes;
import io.concordkv.edge.arrival.ArrivingRequest;
import io.concordkv.edge.wire.NetworkLimits;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.HttpConversionUtil;
import io.netty.util.ReferenceCountUtil;
import java.nio.channels.ClosedChannelException;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/// One request on an HTTP/2 stream, and the frames of its response. The thread of the connection
/// uses it; any thread may call the methods of [HttpExchange.Output].
final class Http2Request implements HttpExchange.Output {
  /// Estimated memory of a request without its headers and body. A connection may have any number.
  private static final int REQUEST_BYTES = 16 << 10;

  private static final int SMALL_HEADER_BYTES = 2 << 10;

  /// Headers need more memory than their size says.
  private static final int HEADER_FACTOR = 2;

  private final ChannelHandlerContext context;
  private final Http2ConnectionHandler handler;
  private final int stream;
  private final HttpService http;
  private final ChannelPromise closed;
  private final HttpHeaders headers = new DefaultHttpHeaders();
  private HttpMethod method = HttpMethod.GET;
  private String uri = "";
  private @Nullable RequestBody body;

  /// Whether the request is served or refused. Further input is discarded.
  private boolean taken;

  Http2Request(
      ChannelHandlerContext context, Http2ConnectionHandler handler, int stream, HttpService http) {
    this.context = context;
    this.handler = handler;
    this.stream = stream;
    this.http = http;
    closed = context.newPromise();
  }

  /// @param last whether the request has no body
  /// @param only whether the connection has no other one. The memory of a connection includes one
  ///   small request, so a probe passes while the budget is full
  void begin(Http2Headers received, ArrivingRequest arrival, boolean last, boolean only) {
    uri = received.path() == null ? "" : received.path().toString();
    body = new RequestBody(http.paths(), uri, arrival);
    long bytes = RequestBody.bytes(received);
    long memory = REQUEST_BYTES + HEADER_FACTOR * Math.min(bytes, NetworkLimits.HTTP_HEADER_BYTES);
    boolean included = only && bytes <= SMALL_HEADER_BYTES;
    if (!(included || body.hold(memory)) || !(last || arrival.add(memory))) {
      // A response would need memory, too. This error says that the request was not executed.
      taken = true;
      reset(Http2Error.REFUSED_STREAM);
    } else if (bytes > NetworkLimits.HTTP_HEADER_BYTES) {
      refuse(body, HttpAnswer.of(HttpResponseStatus.REQUEST_HEADER_FIELDS_TOO_LARGE));
    } else if (!read(received)) {
      refuse(body, HttpAnswer.of(HttpResponseStatus.BAD_REQUEST));
    } else if (!last && headers.contains(HttpHeaderNames.EXPECT, HttpHeaderValues.CONTINUE, true)) {
      var _ = write(new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE));
    }
  }

  /// Returns false if the headers are invalid.
  private boolean read(Http2Headers received) {
    if (received.method() == null || uri.isEmpty()) {
      return false;
    }
    try {
      method = HttpMethod.valueOf(received.method().toString());
      for (var header : received) {
        if (!Http2Headers.PseudoHeaderName.hasPseudoHeaderFormat(header.getKey())) {
          headers.add(header.getKey(), header.getValue());
        }
      }
      if (received.authority() != null) {
        headers.set(HttpHeaderNames.HOST, received.authority());
      }
    } catch (IllegalArgumentException e) {
      return false;
    }
    // A stream cannot become a WebSocket.
    return !headers.contains(HttpHeaderNames.UPGRADE);
  }

  void receive(ByteBuf data) {
    if (!taken && body != null) {
      var refusal = body.add(data);
      if (refusal != null) {
        refuse(body, refusal);
      }
    }
  }

  /// The client has sent the whole request.
  void complete() {
    if (!taken && body != null) {
      http.serve(exchange(body, body.complete()));
    }
  }

  private void refuse(RequestBody refused, HttpAnswer answer) {
    refused.discard();
    exchange(refused, Bytes.EMPTY).answer(answer);
  }

  private HttpExchange exchange(RequestBody memory, Bytes content) {
    taken = true;
    var request = new HttpMessage(method, uri, headers, true, true, content);
    // The stream of a refused request is still open for the rest of its body.
    return new HttpExchange(context, this, request, memory, _ -> reset(Http2Error.NO_ERROR));
  }

  private void reset(Http2Error error) {
    if (!closed.isDone()) {
      var _ = handler.resetStream(context, stream, error.code(), context.newPromise());
      handler.flush(context);
    }
  }

  /// The stream has ended, with or without a response.
  void closed() {
    taken = true;
    if (body != null) {
      body.release();
    }
    closed.trySuccess();
  }

  @Override
  public ChannelFuture write(HttpObject part) {
    var written = context.newPromise();
    try {
      context.executor().execute(() -> write(part, written));
    } catch (RejectedExecutionException stopped) {
      ReferenceCountUtil.release(part);
      written.tryFailure(stopped);
    }
    return written;
  }

  private void write(HttpObject part, ChannelPromise written) {
    if (closed.isDone()) {
      ReferenceCountUtil.release(part);
      written.tryFailure(new ClosedChannelException());
      return;
    }
    var encoder = handler.encoder();
    if (part instanceof HttpResponse response) {
      var promise = part instanceof HttpContent ? context.newPromise() : written;
      var converted = HttpConversionUtil.toHttp2Headers(response, false);
      var _ = encoder.writeHeaders(context, stream, converted, 0, false, promise);
    }
    if (part instanceof HttpContent data) {
      boolean last = part instanceof LastHttpContent;
      var _ = encoder.writeData(context, stream, data.content(), 0, last, written);
    }
    handler.flush(context);
  }

  @Override
  public ChannelFuture closeFuture() {
    return closed;
  }

  @Override
  public void abort() {
    context.executor().execute(() -> reset(Http2Error.ENHANCE_YOUR_CALM));
  }
}
