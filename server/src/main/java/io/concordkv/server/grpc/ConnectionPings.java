package io.concordkv.server.grpc;

import io.concordkv.edge.clients.ClientConnection;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The pings of one connection, in both directions. Only the thread of the connection uses it.
///
/// - It responds to pings. The gRPC client of Go sends one after each response, to estimate the
///   bandwidth. An immediate reply would double the packets of a connection with one call at a
///   time, so the reply waits a moment for the next response.
/// - It disconnects a client that pings too often, by the rules of gRPC's proposal A8.
/// - It pings a silent client, and disconnects one that does not reply.
final class ConnectionPings {
  static final long MAX_DELAY_MILLIS = 50;

  /// Early pings that are tolerated between two responses.
  static final int MAX_STRIKES = 2;

  /// The minimum interval between pings on a connection without calls.
  private static final long IDLE_PING_NANOS = TimeUnit.HOURS.toNanos(2);

  private final ChannelHandlerContext context;
  private final Http2ConnectionHandler handler;
  private final GrpcService.Limits limits;

  private boolean replyWaits;
  private long replyData;
  private boolean replyTimerSet;

  /// Whether the connection was in use after the latest ping of the client.
  private boolean used = true;

  private long latestPingNanos;
  private int strikes;

  private long latestReadNanos;
  private @Nullable Future<?> silence;

  ConnectionPings(
      ChannelHandlerContext context, Http2ConnectionHandler handler, GrpcService.Limits limits) {
    this.context = context;
    this.handler = handler;
    this.limits = limits;
    if (limits.pingInterval().isPositive()) {
      read();
      checkSilence();
    }
  }

  private long now() {
    return context.executor().ticker().nanoTime();
  }

  /// Bytes have arrived.
  void read() {
    latestReadNanos = now();
  }

  /// A stream has begun, or a response has left.
  void used() {
    used = true;
  }

  /// The client has sent a ping.
  ///
  /// @param sending whether responses are waiting. The client then needs the reply to grow its
  ///   window
  void received(long data, boolean sending) {
    if (isTooEarly(sending)) {
      var _ =
          handler.goAway(
              context,
              handler.connection().remote().lastStreamCreated(),
              Http2Error.ENHANCE_YOUR_CALM.code(),
              ByteBufUtil.writeAscii(context.alloc(), "too_many_pings"),
              context.newPromise());
      var _ = context.flush().close();
      return;
    }
    boolean second = replyWaits;
    reply();
    replyWaits = true;
    replyData = data;
    if (second || sending) {
      reply();
    } else if (!replyTimerSet) {
      replyTimerSet = true;
      var _ = context.executor().schedule(this::expire, MAX_DELAY_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private boolean isTooEarly(boolean sending) {
    long now = now();
    long least =
        handler.connection().numActiveStreams() == 0
            ? IDLE_PING_NANOS
            : Math.min(IDLE_PING_NANOS, limits.shortestPing().toNanos());
    if (used || sending) {
      strikes = 0;
    } else if (now - latestPingNanos < least) {
      return ++strikes > MAX_STRIKES;
    }
    used = false;
    latestPingNanos = now;
    return false;
  }

  /// Writes the reply that waits, without a flush.
  void reply() {
    if (replyWaits) {
      replyWaits = false;
      var _ = handler.encoder().writePing(context, true, replyData, context.newPromise());
    }
  }

  private void expire() {
    replyTimerSet = false;
    reply();
    context.flush();
  }

  private void checkSilence() {
    long heard = latestReadNanos;
    long left = TimeUnit.NANOSECONDS.convert(limits.pingInterval()) - (now() - heard);
    if (left > 0) {
      silence = context.executor().schedule(this::checkSilence, left, TimeUnit.NANOSECONDS);
      return;
    }
    var _ = handler.encoder().writePing(context, false, 0, context.newPromise());
    long timeout = TimeUnit.NANOSECONDS.convert(limits.pingTimeout());
    silence = context.executor().schedule(() -> checkReply(heard), timeout, TimeUnit.NANOSECONDS);
    context.flush();
  }

  private void checkReply(long heardBefore) {
    if (latestReadNanos == heardBefore) {
      ClientConnection.abort(context.channel());
    } else {
      checkSilence();
    }
  }

  /// The connection has ended.
  void close() {
    if (silence != null) {
      silence.cancel(false);
    }
  }
}
