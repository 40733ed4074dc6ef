package io.concordkv.tls.context;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.SslHandler;
import javax.net.ssl.SSLEngine;

/// The handler of a connection with an engine of the JDK.
final class JdkHandler extends SslHandler {
  JdkHandler(SSLEngine engine) {
    super(engine, HandshakeThreads.THREAD_POOL);
  }

  /// A handshake task can fail after its connection has closed. No handler is left then, so Netty
  /// would log a stack trace. The handshake's future has already reported the failure.
  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) throws Exception {
    if (!context.isRemoved()) {
      super.exceptionCaught(context, cause);
    }
  }
}
