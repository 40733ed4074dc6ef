package io.concordkv.edge.call;

import io.concordkv.edge.local.LocalMethods;
import io.grpc.MethodDescriptor;
import java.io.ByteArrayInputStream;
import java.util.Objects;

/// Parses the messages of calls that this member passes on, for checks that need their content. Any
/// thread may call it.
public final class RequestMessages {
  private static final int MAX_ANSWER_BYTES = 64 << 10;

  private final LocalMethods methods;

  /// @param methods all methods, with the parsers and limits of this server
  public RequestMessages(LocalMethods methods) {
    this.methods = methods;
  }

  /// Whether a service has the method with this full name.
  public boolean has(String method) {
    return methods.find(method) != null;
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

  /// Returns a response as a message, unless it is encoded and large.
  Object answer(MethodDescriptor<?, ?> method, Object answer) {
    if (answer instanceof byte[] encoded && encoded.length <= MAX_ANSWER_BYTES) {
      var own = Objects.requireNonNull(methods.find(method.getFullMethodName()));
      return own.getMethodDescriptor().parseResponse(new ByteArrayInputStream(encoded));
    }
    return answer;
  }
}
