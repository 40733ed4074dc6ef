package io.concordkv.client.internal.connect;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.regex.Pattern;

/// Reports a call that `RST_STREAM` or `GOAWAY` has ended as `UNAVAILABLE`, like any cut
/// connection.
///
/// gRPC makes up a status from the code of the frame, such as `PERMISSION_DENIED` from
/// `INADEQUATE_SECURITY`. It would look like the refusal of a member.
public final class MadeUpStatuses implements ClientInterceptor {
  /// The text of a member has a colon after its first words, so it cannot match by quoting a key.
  private static final Pattern OF_FRAME = Pattern.compile("[^:]*HTTP/2 error code: ");

  @Override
  public <Q, A> ClientCall<Q, A> interceptCall(
      MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
    return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
      @Override
      public void start(Listener<A> listener, Metadata headers) {
        super.start(
            new SimpleForwardingClientCallListener<>(listener) {
              @Override
              public void onClose(Status status, Metadata trailers) {
                super.onClose(corrected(status), trailers);
              }
            },
            headers);
      }
    };
  }

  private static Status corrected(Status status) {
    var text = status.getDescription();
    return text != null && OF_FRAME.matcher(text).lookingAt()
        ? Status.UNAVAILABLE.withDescription(text).withCause(status.getCause())
        : status;
  }
}
