package io.concordkv.bench;

import io.grpc.CallOptions;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Calls as etcd's Go client makes them: it rotates over the connected members, and retries after
/// 25 ms. An operation includes its retries.
final class RetriedCalls implements LoadDriver.Operation {
  private static final long RETRY_MILLIS = 25;
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final ClientChannels channels;
  private final MethodDescriptor<byte[], byte[]> method;
  private final Supplier<byte[]> requests;
  private int turn;
  private int retries;

  RetriedCalls(ClientChannels channels, MethodDescriptor<?, ?> method, Supplier<byte[]> requests) {
    this.channels = channels;
    this.method = RawMethods.of(method);
    this.requests = requests;
  }

  @Override
  public void start(int number, Consumer<Status> ended) {
    send(requests.get(), System.nanoTime(), ended);
  }

  private void send(byte[] request, long startNanos, Consumer<Status> ended) {
    var options = CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    RawMethods.send(
        channels.connected(turn++).newCall(method, options),
        new Metadata(),
        request,
        status -> {
          if (status.isOk() || System.nanoTime() - startNanos > TIMEOUT.toNanos()) {
            ended.accept(status);
          } else {
            retries++;
            Runnable retry = () -> send(request, startNanos, ended);
            var _ = channels.loop().schedule(retry, RETRY_MILLIS, TimeUnit.MILLISECONDS);
          }
        });
  }

  int retries() {
    return retries;
  }
}
