package io.concordkv.bench;

import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.grpc.Status;
import java.util.List;
import java.util.function.Supplier;

/// Clients that write keys, each of which has a watcher. So each write sends one event. An
/// operation is a write; the load is idle when all events have arrived, too.
final class WatchedPutLoad implements ClientLoad {
  private static final int WATCHES_PER_STREAM = 100;

  private final LoadDriver puts;
  private final ClientWatches watches;
  private long writes;

  /// Creates a watch for each key. Blocks.
  WatchedPutLoad(
      ClientChannels channels,
      AnswerCounter tally,
      int clients,
      List<ByteString> keys,
      Supplier<byte[]> requests) {
    Supplier<byte[]> counted =
        () -> {
          writes++;
          return requests.get();
        };
    puts = new UnaryCalls(channels, clients, KVGrpc.getPutMethod(), counted).load(tally);
    watches =
        ClientWatches.decoded(
            _ -> {},
            status -> {
              // The end of the measurement closes the channels.
              if (status.getCode() != Status.Code.UNAVAILABLE) {
                tally.failed(status.toString());
              }
            });
    var all =
        keys.stream().map(key -> WatchCreateRequest.newBuilder().setKey(key).build()).toList();
    for (int from = 0; from < all.size(); from += WATCHES_PER_STREAM) {
      watches.open(
          channels.get(from / WATCHES_PER_STREAM),
          all.subList(from, Math.min(from + WATCHES_PER_STREAM, all.size())));
    }
    watches.awaitCreated();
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
    return puts.idle() && watches.events() >= writes;
  }
}
