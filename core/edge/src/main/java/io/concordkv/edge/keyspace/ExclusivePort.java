package io.concordkv.edge.keyspace;

import com.google.protobuf.Message;
import io.concordkv.edge.call.ReceivedMessage;
import io.concordkv.edge.call.RequestMessages;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.spec.MethodTrait;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import java.util.List;

/// Refuses calls whose messages name another keyspace than that of the port, or of a bound
/// certificate. It checks them before a call is passed on: the next member does not know the port.
public final class ExclusivePort {
  private static final Status NO_REQUEST =
      Status.INTERNAL.withDescription("Half-closed without a request");

  private ExclusivePort() {}

  /// Returns `method` with this check.
  ///
  /// @param refused the same method, which ends each call at its start
  /// @param keyspace the keyspace of the port
  public static <Q, A> ServerMethodDefinition<Q, A> guard(
      ServerMethodDefinition<Q, A> method,
      ServerMethodDefinition<?, ?> refused,
      String keyspace,
      RequestMessages messages) {
    var descriptor = method.getMethodDescriptor();
    if (!MethodSpec.of(descriptor).has(MethodTrait.NAMES_KEYSPACES)) {
      return method;
    }
    @SuppressWarnings("unchecked") // It neither reads nor sends a message.
    var refuse = (ServerCallHandler<Q, A>) refused.getServerCallHandler();
    return method.withServerCallHandler((call, headers) -> {
      // Each such method takes one request. Its handler starts after the check.
      call.request(1);
      return new ForwardingServerCallListener<>() {
        private ServerCall.Listener<Q> listener = new ServerCall.Listener<>() {};
        private boolean decided;

        @Override
        protected ServerCall.Listener<Q> delegate() {
          return listener;
        }

        @Override
        public void onMessage(Q request) {
          if (decided) {
            return;
          }
          decided = true;
          switch (messages.of(descriptor, request)) {
            case ReceivedMessage.Refused<?>(var why) -> call.close(why, new Metadata());
            case ReceivedMessage.Message<?> message when namesOther(message.value(), keyspace) -> {
              var _ = refuse.startCall(call, headers);
            }
            case ReceivedMessage.Message<?> _ -> {
              listener = method.getServerCallHandler().startCall(call, headers);
              listener.onMessage(request);
            }
          }
        }

        @Override
        public void onHalfClose() {
          if (!decided) {
            call.close(NO_REQUEST, new Metadata());
          }
          listener.onHalfClose();
        }
      };
    });
  }

  /// Looks at each text field `keyspace`, so that it covers all present and future requests.
  private static boolean namesOther(Object value, String keyspace) {
    return switch (value) {
      case List<?> all -> all.stream().anyMatch(each -> namesOther(each, keyspace));
      case Message message ->
          message.getAllFields().entrySet().stream()
              .anyMatch(field ->
                  (field.getKey().getName().equals("keyspace")
                          && field.getValue() instanceof String name)
                      ? !name.equals(keyspace)
                      : namesOther(field.getValue(), keyspace));
      default -> false;
    };
  }
}
