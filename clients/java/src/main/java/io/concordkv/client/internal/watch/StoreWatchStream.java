package io.concordkv.client.internal.watch;

import io.concordkv.client.internal.failure.ErrorNames;
import io.concordkv.proto.v1.StoreGrpc;
import io.concordkv.proto.v1.WatchesRequest;
import io.concordkv.proto.v1.WatchesResponse;
import io.grpc.Status;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;

/// A stream of `Store/Watches`, on which each watch ends with a status of its own.
final class StoreWatchStream extends SharedStream<WatchesRequest, WatchesResponse> {
  private final Map<Long, Watch<?, ?>> open = new HashMap<>();
  private long lastId;

  StoreWatchStream(SharedWatches owner, String token) {
    super(owner, StoreGrpc.getWatchesMethod(), token);
  }

  /// Starts a watch, which ignores the requests of its caller.
  <Q, A> SharedWatch<Q, A> add(
      WatchesRequest.Builder request, Function<WatchesResponse, A> content) {
    var watch = register(new Watch<Q, A>(++lastId, content));
    open.put(watch.id, watch);
    write(request.setId(watch.id).build());
    return watch;
  }

  @Override
  void received(WatchesResponse response) {
    var watch = response.hasEnd() ? open.remove(response.getId()) : open.get(response.getId());
    if (watch != null && response.hasEnd()) {
      var end = response.getEnd();
      var trailers = end.getName().isEmpty() ? NO_HEADERS : ErrorNames.trailers(end.getName());
      watch.finish(Status.fromCodeValue(end.getCode()).withDescription(end.getMessage()), trailers);
    } else if (watch != null) {
      watch.pass(response);
    }
  }

  private final class Watch<Q, A> extends SharedWatch<Q, A> {
    private final long id;
    private final Function<WatchesResponse, A> content;

    Watch(long id, Function<WatchesResponse, A> content) {
      super(StoreWatchStream.this);
      this.id = id;
      this.content = content;
    }

    void pass(WatchesResponse response) {
      deliver(content.apply(response));
    }

    @Override
    public void sendMessage(Q request) {}

    @Override
    void withdraw() {
      open.remove(id);
      write(WatchesRequest.newBuilder().setId(id).setCancel(true).build());
    }
  }
}
