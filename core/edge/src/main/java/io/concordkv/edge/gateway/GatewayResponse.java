package io.concordkv.edge.gateway;

import java.util.Map;

/// The HTTP response to one request. The methods that send block until the client can take more, so
/// use them on a virtual thread.
public interface GatewayResponse {
  /// Sends a complete response.
  void answer(int status, Map<String, String> headers, byte[] body);

  /// Starts a response of unknown length. [#send] and then [#finish] follow.
  void start(int status, Map<String, String> headers);

  /// Sends a part of the body. Returns false if the client has left.
  boolean send(byte[] part);

  void finish();

  /// Runs `task` when the client leaves before the end of the response. It may run after the end,
  /// too.
  void whenGone(Runnable task);
}
