package io.concordkv.cli.overload;

import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.KnownLength;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/// Sends encoded requests to one member over one connection, and counts the responses.
final class RawCalls implements AutoCloseable {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  /// Small, so that the member keeps the responses that this client does not read.
  private static final int WINDOW_BYTES = 64 << 10;

  private static final Metadata.Key<String> KEYSPACE = header("concord-keyspace");
  private static final Metadata.Key<String> LIMIT = header("concord-limit");

  private final ManagedChannel channel;

  /// Calls repeat their requests.
  private final Map<MessageLite, byte[]> encoded =
      Collections.synchronizedMap(new java.util.IdentityHashMap<>());

  /// @param text the description of the status, with the limit of the trailer
  record Outcome(Status.Code code, String text, long answers, long bytes) {}

  RawCalls(int port) {
    channel =
        NettyChannelBuilder.forAddress("127.0.0.1", port)
            .usePlaintext()
            .directExecutor()
            .disableRetry()
            .flowControlWindow(WINDOW_BYTES)
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .maxInboundMetadataSize(4 << 20)
            .build();
  }

  private static Metadata.Key<String> header(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }

  /// Of a large response, only the size is kept.
  private static final class Sizes implements MethodDescriptor.Marshaller<Long> {
    @Override
    public InputStream stream(Long size) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Long parse(InputStream answer) {
      try {
        return (long) answer.available();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private static final class Encoded extends java.io.ByteArrayInputStream implements KnownLength {
    Encoded(byte[] message) {
      super(message);
    }
  }

  private static final class Encoder implements MethodDescriptor.Marshaller<byte[]> {
    @Override
    public InputStream stream(byte[] request) {
      return new Encoded(request);
    }

    @Override
    public byte[] parse(InputStream request) {
      throw new UnsupportedOperationException();
    }
  }

  /// Starts a call. The result is complete at its end. A stream without an end counts as complete
  /// when it has a response for each request.
  ///
  /// @param reads whether the client reads the responses
  CompletableFuture<Outcome> start(
      String keyspace,
      MethodDescriptor<?, ?> method,
      List<? extends MessageLite> requests,
      boolean reads) {
    var call =
        channel.newCall(
            method.toBuilder(new Encoder(), new Sizes())
                .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
                .build(),
            CallOptions.DEFAULT.withDeadlineAfter(PATIENCE));
    var headers = new Metadata();
    headers.put(KEYSPACE, keyspace);
    var outcome = new CompletableFuture<Outcome>();
    boolean endless =
        method.getFullMethodName().matches(".*/(Watch|Watches|Observe|LeaseKeepAlive)");
    var unsent = requests.iterator();
    call.start(
        new ClientCall.Listener<>() {
          private long answers;
          private long bytes;

          @Override
          public void onReady() {
            while (unsent.hasNext() && call.isReady()) {
              call.sendMessage(encoded.computeIfAbsent(unsent.next(), MessageLite::toByteArray));
              if (method.getType().clientSendsOneMessage()) {
                call.halfClose();
              }
            }
          }

          @Override
          public void onMessage(Long size) {
            bytes += size;
            if (++answers == requests.size() && endless) {
              outcome.complete(new Outcome(Status.Code.OK, "", answers, bytes));
            }
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            var text = status.getDescription() + " " + trailers.get(LIMIT);
            var start = text.substring(0, Math.min(text.length(), 300));
            outcome.complete(new Outcome(status.getCode(), start, answers, bytes));
          }
        },
        headers);
    if (reads) {
      call.request(Integer.MAX_VALUE);
    }
    return outcome;
  }

  /// Sends the same call `count` times at once, and waits for all.
  List<Outcome> run(
      int count,
      String keyspace,
      MethodDescriptor<?, ?> method,
      List<? extends MessageLite> requests) {
    return IntStream.range(0, count)
        .mapToObj(_ -> start(keyspace, method, requests, true))
        .toList()
        .stream()
        .map(CompletableFuture::join)
        .toList();
  }

  Outcome run(String keyspace, MethodDescriptor<?, ?> method, MessageLite request) {
    return start(keyspace, method, List.of(request), true).join();
  }

  /// Ends all calls.
  @Override
  public void close() {
    channel.shutdownNow();
  }
}
