package io.concordkv.bench.stalls;

import com.google.protobuf.ByteString;
import io.concordkv.bench.ClientChannels;
import io.concordkv.bench.RawMethods;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/// Sends puts and linearizable reads of ten keys at a fixed rate, in turn to all nodes.
///
/// A late answer does not delay the next request, and each latency counts from the planned time of
/// its request. So a stall delays all requests that fall into it, as it would those of many
/// independent clients.
public final class SteadyClient implements AutoCloseable {
  private static final long MAX_NANOS = TimeUnit.MINUTES.toNanos(10);
  private static final int KEYS = 10;

  private final ClientChannels channels;
  private final Metadata headers;
  private final long intervalNanos;
  private final MethodDescriptor<byte[], byte[]> put = RawMethods.of(KVGrpc.getPutMethod());
  private final MethodDescriptor<byte[], byte[]> range = RawMethods.of(KVGrpc.getRangeMethod());

  // Owned by the loop of the channels.
  private Histogram nanos = new Histogram(MAX_NANOS, 3);
  private long errors;
  private String lastError = "";
  private long nextNanos;
  private long sent;
  private boolean stopped;

  /// @param headers of all requests
  /// @param channels closed with this client
  /// @param perSecond the number of requests in a second
  public SteadyClient(ClientChannels channels, Metadata headers, int perSecond) {
    this.channels = channels;
    this.headers = headers;
    intervalNanos = TimeUnit.SECONDS.toNanos(1) / perSecond;
    channels.ask(() -> {
      nextNanos = System.nanoTime();
      sendDue();
      return true;
    });
  }

  /// The latencies since the last call, of the requests that were answered.
  public SteadyLatencies take() {
    return channels.ask(() -> {
      var taken = SteadyLatencies.of(nanos, errors);
      if (errors > 0) {
        System.err.println(errors + " requests of the steady client failed: " + lastError);
      }
      nanos = new Histogram(MAX_NANOS, 3);
      errors = 0;
      return taken;
    });
  }

  private void sendDue() {
    if (stopped) {
      return;
    }
    while (nextNanos - System.nanoTime() <= 0) {
      send(nextNanos);
      nextNanos += intervalNanos;
    }
    var _ =
        channels
            .loop()
            .schedule(this::sendDue, nextNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
  }

  private void send(long plannedNanos) {
    long number = sent++;
    var key = ByteString.copyFromUtf8("steady/" + number / 2 % KEYS);
    boolean write = number % 2 == 0;
    var request =
        write
            ? PutRequest.newBuilder().setKey(key).setValue(key).build().toByteArray()
            : RangeRequest.newBuilder().setKey(key).build().toByteArray();
    var call =
        channels
            .get((int) (number / 2 % channels.count()))
            .newCall(write ? put : range, CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<byte[]>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            if (status.isOk()) {
              nanos.recordValue(Math.min(System.nanoTime() - plannedNanos, MAX_NANOS));
            } else if (!stopped) {
              errors++;
              lastError = status.toString();
            }
          }
        },
        copy(headers));
    call.request(1);
    call.sendMessage(request);
    call.halfClose();
  }

  /// gRPC changes the headers of a call.
  private static Metadata copy(Metadata headers) {
    var copy = new Metadata();
    copy.merge(headers);
    return copy;
  }

  @Override
  public void close() {
    channels.ask(() -> stopped = true);
    channels.close();
  }
}
