package io.concordkv.edge.clients;

import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPromise;
import io.netty.channel.socket.DuplexChannel;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.PromiseNotifier;
import java.util.concurrent.TimeUnit;

/// Turns a close into a half close, and discards the input until the client closes, too. Input at a
/// closed socket causes a TCP reset, which destroys the responses that are still on their way.
///
/// It is the first handler of its channel, so TLS has ended before.
final class LingeringClose extends ChannelDuplexHandler {
  /// The connection ends after this time without input.
  private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long MAX_NANOS = TimeUnit.SECONDS.toNanos(10);

  /// Whether the output is closed.
  private boolean closing;

  /// The time of that close.
  private long startNanos;

  /// The time of the last input since then.
  private long latestReadNanos;

  @Override
  public void close(ChannelHandlerContext context, ChannelPromise promise) {
    var channel = context.channel();
    if (!channel.isActive() || (channel instanceof DuplexChannel both && both.isInputShutdown())) {
      var _ = context.close(promise);
      return;
    }
    var _ = channel.closeFuture().addListener(new PromiseNotifier<>(promise.unvoid()));
    if (!closing) {
      closing = true;
      startNanos = now(context);
      latestReadNanos = startNanos;
      channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, false);
      channel.config().setAutoRead(true);
      if (channel instanceof DuplexChannel both) {
        var _ = both.shutdownOutput();
      }
      check(context);
    }
  }

  private static long now(ChannelHandlerContext context) {
    return context.executor().ticker().nanoTime();
  }

  private void check(ChannelHandlerContext context) {
    long now = now(context);
    long left = Math.min(SILENCE_NANOS - (now - latestReadNanos), MAX_NANOS - (now - startNanos));
    if (left > 0) {
      var timer = context.executor().schedule(() -> check(context), left, TimeUnit.NANOSECONDS);
      var _ = context.channel().closeFuture().addListener(_ -> timer.cancel(false));
    } else {
      var _ = context.close();
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (closing) {
      latestReadNanos = now(context);
      ReferenceCountUtil.release(message);
    } else {
      context.fireChannelRead(message);
    }
  }
}
