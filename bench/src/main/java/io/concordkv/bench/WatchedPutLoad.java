package io.concordkv.bench;

import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Clients that write keys, each of which has a watcher. So each write sends one event. An
/// operation is a write; the load is idle when all events have arrived, too.
final class WatchedPutLoad implements ClientLoad {
  private static final int WATCHES_PER_STREAM = 100;
  private static final int CREATION_SECONDS = 60;

  private final AnswerCounter tally;
  private final UnaryLoad puts;
  private final CountDownLatch created;
  private long writes;
  private long events;

  /// Creates a watch for each key. Blocks.
  WatchedPutLoad(
      ClientChannels channels,
      AnswerCounter tally,
      int clients,
      List<ByteString> keys,
      Supplier<byte @Nullable []> requests) {
    this.tally = tally;
    puts =
        new UnaryLoad(
            channels,
            tally,
            clients,
            KVGrpc.getPutMethod(),
            () -> {
              writes++;
              return requests.get();
            });
    created = new CountDownLatch(keys.size());
    var method = WatchGrpc.getWatchMethod();
    channels
        .loop()
        .execute(() -> {
          for (int from = 0; from < keys.size(); from += WATCHES_PER_STREAM) {
            var call = channels.get(from / WATCHES_PER_STREAM).newCall(method, CallOptions.DEFAULT);
            call.start(new Watcher(call), new Metadata());
            call.request(1);
            for (var key : keys.subList(from, Math.min(from + WATCHES_PER_STREAM, keys.size()))) {
              var create = WatchCreateRequest.newBuilder().setKey(key);
              call.sendMessage(WatchRequest.newBuilder().setCreateRequest(create).build());
            }
          }
        });
    try {
      if (!created.await(CREATION_SECONDS, TimeUnit.SECONDS)) {
        throw new IllegalStateException(
            created.getCount() + " of the watches were not created: " + tally.lastError());
      }
    } catch (InterruptedException stop) {
      throw new IllegalStateException(stop);
    }
  }

  @Override
  public void start() {
    puts.start();
  }

  @Override
  public void stop() {
    puts.stop();
  }

  @Override
  public boolean idle() {
    return puts.idle() && events >= writes;
  }

  private final class Watcher extends ClientCall.Listener<WatchResponse> {
    private final ClientCall<WatchRequest, WatchResponse> call;

    Watcher(ClientCall<WatchRequest, WatchResponse> call) {
      this.call = call;
    }

    @Override
    public void onMessage(WatchResponse response) {
      call.request(1);
      events += response.getEventsCount();
      if (response.getCreated()) {
        created.countDown();
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      // The end of the measurement closes the channels.
      if (status.getCode() != Status.Code.UNAVAILABLE) {
        tally.failed(status.toString());
      }
    }
  }
}
