package io.concordkv.bench;

import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/// Streams of watches. They end with their connections, or with [#cancel]. The callbacks run on the
/// loop of the [ClientChannels], and the waits must run on another thread.
public final class ClientWatches {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final MethodDescriptor<WatchRequest, WatchResponse> DECODED =
      WatchGrpc.getWatchMethod();
  private static final MethodDescriptor<WatchRequest, WatchResponse> UNDECODED =
      DECODED.toBuilder().setResponseMarshaller(new EmptyResponses()).build();

  private final boolean decodes;
  private final Consumer<WatchResponse> received;
  private final Consumer<Status> closed;
  private final List<ClientCall<?, ?>> calls = new ArrayList<>();
  private final AtomicLong created = new AtomicLong();
  private final AtomicLong events = new AtomicLong();
  private long requested;
  private volatile Status lastEnd = Status.OK;

  private ClientWatches(
      boolean decodes, Consumer<WatchResponse> received, Consumer<Status> closed) {
    this.decodes = decodes;
    this.received = received;
    this.closed = closed;
  }

  /// Streams that count their events.
  ///
  /// @param received gets each response, except those that confirm a new watch
  public static ClientWatches decoded(Consumer<WatchResponse> received, Consumer<Status> closed) {
    return new ClientWatches(true, received, closed);
  }

  /// Streams without the cost of decoding. The first responses of each count as the confirmations
  /// of its watches, so no event may occur before those.
  public static ClientWatches undecoded(Runnable received, Consumer<Status> closed) {
    return new ClientWatches(false, _ -> received.run(), closed);
  }

  /// Opens a further stream with these watches, and does not wait for them.
  public ClientWatches open(Channel channel, List<WatchCreateRequest> watches) {
    var call = channel.newCall(decodes ? DECODED : UNDECODED, CallOptions.DEFAULT);
    calls.add(call);
    requested += watches.size();
    call.start(
        new ClientCall.Listener<>() {
          private long responses;

          @Override
          public void onMessage(WatchResponse response) {
            call.request(1);
            if (decodes ? response.getCreated() : responses++ < watches.size()) {
              created.incrementAndGet();
            } else {
              events.addAndGet(response.getEventsCount());
              received.accept(response);
            }
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            lastEnd = status;
            closed.accept(status);
          }
        },
        new Metadata());
    call.request(1);
    for (var watch : watches) {
      call.sendMessage(WatchRequest.newBuilder().setCreateRequest(watch).build());
    }
    return this;
  }

  /// Waits until the servers have confirmed all watches.
  public ClientWatches awaitCreated() {
    await("watches", created, requested);
    return this;
  }

  public void awaitEvents(long expected) {
    await("events", events, expected);
  }

  private void await(String what, AtomicLong counter, long expected) {
    long startNanos = System.nanoTime();
    while (counter.get() < expected) {
      if (System.nanoTime() - startNanos > TIMEOUT.toNanos()) {
        throw new IllegalStateException(
            "only %s of %d %s within %s: %s".formatted(counter, expected, what, TIMEOUT, lastEnd));
      }
      BenchCluster.pause(1);
    }
  }

  long events() {
    return events.get();
  }

  void cancel() {
    calls.forEach(call -> call.cancel("measured", null));
  }

  private static final class EmptyResponses implements MethodDescriptor.Marshaller<WatchResponse> {
    @Override
    public InputStream stream(WatchResponse response) {
      return response.toByteString().newInput();
    }

    @Override
    public WatchResponse parse(InputStream stream) {
      return WatchResponse.getDefaultInstance();
    }
  }
}
