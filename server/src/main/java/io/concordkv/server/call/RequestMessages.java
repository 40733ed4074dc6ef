package io.concordkv.server.call;

import io.concordkv.server.local.LocalMethods;
import io.grpc.MethodDescriptor;
import java.io.ByteArrayInputStream;
import java.util.Objects;

/// Parses the requests of calls that this member passes on, for checks that need their content. Any
/// thread may call it.
public final class RequestMessages {
  private final LocalMethods methods;

  /// @param methods all methods, with the parsers and limits of this server
  public RequestMessages(LocalMethods methods) {
    this.methods = methods;
  }

  /// Returns `request` as a message. It may be encoded or parsed already.
  public ReceivedMessage<?> of(MethodDescriptor<?, ?> method, Object request) {
    if (request instanceof byte[] encoded) {
      var own = Objects.requireNonNull(methods.find(method.getFullMethodName()));
      return (ReceivedMessage<?>)
          own.getMethodDescriptor().parseRequest(new ByteArrayInputStream(encoded));
    }
    return (ReceivedMessage<?>) request;
  }
}
