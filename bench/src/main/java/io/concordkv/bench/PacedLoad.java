package io.concordkv.bench;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// Sends requests on a fixed schedule. Latencies start at the scheduled time, and include retries.
///
/// Like etcd's Go client, it rotates over the connected members, and retries after 25 ms.
final class PacedLoad implements ClientLoad {
  private static final long RETRY_MILLIS = 25;
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final ClientChannels channels;
  private final AnswerCounter tally;
  private final long periodNanos;
  private final MethodDescriptor<byte[], byte[]> method;
  private final Supplier<byte[]> requests;
  private long dueNanos;
  private boolean stopped;
  private int waiting;
  private int turn;
  private int retries;

  PacedLoad(
      ClientChannels channels,
      AnswerCounter tally,
      int perSecond,
      MethodDescriptor<?, ?> method,
      Supplier<byte[]> requests) {
    this.channels = channels;
    this.tally = tally;
    periodNanos = TimeUnit.SECONDS.toNanos(1) / perSecond;
    this.method = RawMethods.of(method);
    this.requests = requests;
  }

  @Override
  public void start() {
    dueNanos = System.nanoTime();
    sendDue();
  }

  private void sendDue() {
    if (stopped) {
      return;
    }
    long now = System.nanoTime();
    for (; now - dueNanos >= 0; dueNanos += periodNanos) {
      waiting++;
      send(requests.get(), dueNanos);
    }
    var _ =
        channels.loop().schedule(this::sendDue, dueNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
  }

  private void send(byte[] request, long sinceNanos) {
    var options = CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    var call = channels.connected(turn++).newCall(method, options);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            if (status.isOk()) {
              waiting--;
              tally.answered(sinceNanos);
            } else if (System.nanoTime() - sinceNanos > TIMEOUT.toNanos()) {
              waiting--;
              tally.failed(status.toString());
            } else {
              retries++;
              var _ =
                  channels
                      .loop()
                      .schedule(
                          () -> send(request, sinceNanos), RETRY_MILLIS, TimeUnit.MILLISECONDS);
            }
          }
        },
        new Metadata());
    call.request(1);
    call.sendMessage(request);
    call.halfClose();
  }

  int retries() {
    return retries;
  }

  @Override
  public void stop() {
    stopped = true;
  }

  @Override
  public boolean idle() {
    return waiting == 0;
  }
}
