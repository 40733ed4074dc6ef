package io.concordkv.edge.call;

import static io.concordkv.stress.Stress.shared;
import static io.concordkv.stress.Stress.together;

import io.concordkv.base.Check;
import io.concordkv.stress.Stress;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
final class LongCallStressTest {
  /// Checks the rules of gRPC: one end, and no message after it.
  private static final class Strict extends ServerCall<ReceivedMessage<String>, String> {
    private volatile boolean closed;

    @Override
    public void request(int messages) {}

    @Override
    public void sendHeaders(Metadata headers) {
      Check.that(!closed, "no message is sent after the end");
    }

    @Override
    public void sendMessage(String message) {
      Check.that(!closed, "no message is sent after the end");
    }

    @Override
    public void close(Status status, Metadata trailers) {
      Check.that(!closed, "a call ends once");
      closed = true;
    }

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public MethodDescriptor<ReceivedMessage<String>, String> getMethodDescriptor() {
      throw new UnsupportedOperationException();
    }
  }

  private static final class Chat extends LongCall<String, String> {
    final AtomicInteger ends = new AtomicInteger();

    Chat(OpenStreams streams) {
      super(new Strict(), new Metadata(), streams);
    }

    @Override
    protected void received(String request) {
      boolean _ = send(request);
    }

    @Override
    protected void ended() {
      ends.incrementAndGet();
    }
  }

  @Test
  void a_call_with_concurrent_ends_ends_once() {
    Stress.modelCheck(() -> {
      var streams = shared(new OpenStreams(new LeaderRule(_ -> {})));
      var chat = shared(new Chat(streams));
      together(
          () -> {
            chat.open();
            var _ = chat.begin();
            chat.received("a word");
          },
          streams::stop,
          () -> chat.end(Status.CANCELLED));
      Check.that(chat.ends.get() == 1, "the end is reported once");
    });
  }
}
