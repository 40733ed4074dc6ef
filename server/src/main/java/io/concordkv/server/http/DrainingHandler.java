package io.concordkv.server.http;

import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;

/// The handler of a connection that a plain close would cut during a request.
public interface DrainingHandler extends ChannelHandler {
  /// Closes the connection after the response to the request in progress, or at once if it has
  /// none. On the thread of the connection.
  void drain(ChannelHandlerContext context);
}
