package io.concordkv.edge.call;

import com.google.protobuf.MessageLite;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import java.util.function.Consumer;

/// Calls whose handler must be found first.
public final class LateCalls {
  private LateCalls() {}

  /// Ends the search for the handler of one call. Call one of the methods, once, on any thread.
  public interface Search {
    /// @param method has the same messages as the method that the client called
    void start(ServerMethodDefinition<?, ?> method);

    /// Starts the call with a method that takes encoded requests, because it passes them on.
    void startEncoded(ServerMethodDefinition<?, ?> method);

    void fail(Status why);
  }

  /// Returns `method` with calls that `search` finds a handler for.
  public static <Q, A> ServerMethodDefinition<Q, A> of(
      ServerMethodDefinition<Q, A> method, Consumer<Search> search) {
    return method.withServerCallHandler((call, headers) -> {
      var late = new LateListener<Q>();
      search.accept(
          new Search() {
            @Override
            @SuppressWarnings("unchecked") // All keyspaces have the same methods.
            public void start(ServerMethodDefinition<?, ?> found) {
              var same = (ServerMethodDefinition<Q, A>) found;
              late.start(same.getServerCallHandler().startCall(call, headers));
            }

            @Override
            @SuppressWarnings("unchecked") // Its answers are those of the same method.
            public void startEncoded(ServerMethodDefinition<?, ?> found) {
              var encoded = (ServerMethodDefinition<byte[], A>) found;
              var answers = (ServerCall<byte[], A>) (ServerCall<?, A>) call;
              late.start(
                  new Encoding<>(call, encoded.getServerCallHandler().startCall(answers, headers)));
            }

            @Override
            public void fail(Status why) {
              call.close(why, new Metadata());
            }
          });
      return late;
    });
  }

  /// Encodes requests that were parsed before their handler was found.
  private static final class Encoding<Q> extends ServerCall.Listener<Q> {
    private final ServerCall<?, ?> call;
    private final ServerCall.Listener<byte[]> inner;

    Encoding(ServerCall<?, ?> call, ServerCall.Listener<byte[]> inner) {
      this.call = call;
      this.inner = inner;
    }

    @Override
    public void onMessage(Q message) {
      if (message instanceof ReceivedMessage.Message<?>(MessageLite request, _, _)) {
        inner.onMessage(request.toByteArray());
      } else if (message instanceof ReceivedMessage.Refused<?>(var why)) {
        inner.onCancel();
        call.close(why, new Metadata());
      }
    }

    @Override
    public void onHalfClose() {
      inner.onHalfClose();
    }

    @Override
    public void onCancel() {
      inner.onCancel();
    }

    @Override
    public void onComplete() {
      inner.onComplete();
    }

    @Override
    public void onReady() {
      inner.onReady();
    }
  }
}
