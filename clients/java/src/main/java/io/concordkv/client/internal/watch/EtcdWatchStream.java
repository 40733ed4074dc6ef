package io.concordkv.client.internal.watch;

import io.concordkv.proto.etcdserverpb.WatchCancelRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// A stream of etcd's `Watch`. The member chooses the ids, and confirms new watches in order.
final class EtcdWatchStream extends SharedStream<WatchRequest, WatchResponse> {
  /// The id in a refusal, and in the response to a request for progress.
  private static final long NO_ID = -1;

  private final ArrayDeque<Watch> creating = new ArrayDeque<>();
  private final Map<Long, Watch> created = new HashMap<>();

  EtcdWatchStream(SharedWatches owner, String token) {
    super(owner, WatchGrpc.getWatchMethod(), token);
  }

  SharedWatch<WatchRequest, WatchResponse> add() {
    return register(new Watch());
  }

  @Override
  void received(WatchResponse response) {
    if (response.getCreated()) {
      var watch = creating.poll();
      if (watch != null) {
        watch.confirm(response);
      }
    } else if (response.getWatchId() == NO_ID) {
      for (var watch : List.copyOf(created.values())) {
        if (watch.asksForProgress || response.getCanceled()) {
          watch.deliver(response);
        }
      }
    } else {
      var watch = created.get(response.getWatchId());
      if (watch != null) {
        watch.pass(response);
      }
    }
  }

  private final class Watch extends SharedWatch<WatchRequest, WatchResponse> {
    private long id = NO_ID;

    /// The id that the reader has asked for, and sees.
    private long shownId;

    private boolean asksForProgress;

    Watch() {
      super(EtcdWatchStream.this);
    }

    @Override
    public void sendMessage(WatchRequest request) {
      if (request.hasCreateRequest()) {
        shownId = request.getCreateRequest().getWatchId();
        creating.add(this);
        var create = request.getCreateRequest().toBuilder().clearWatchId();
        write(WatchRequest.newBuilder().setCreateRequest(create).build());
      } else {
        asksForProgress = true;
        write(request);
      }
    }

    void confirm(WatchResponse response) {
      if (!response.getCanceled()) {
        id = response.getWatchId();
        created.put(id, this);
      }
      if (hasEnded()) {
        withdraw();
      } else {
        pass(response);
      }
    }

    void pass(WatchResponse response) {
      long sentId = response.getWatchId();
      deliver(
          sentId == shownId || sentId == NO_ID
              ? response
              : response.toBuilder().setWatchId(shownId).build());
    }

    @Override
    void withdraw() {
      if (created.remove(id, this)) {
        var cancel = WatchCancelRequest.newBuilder().setWatchId(id);
        write(WatchRequest.newBuilder().setCancelRequest(cancel).build());
      }
    }
  }
}
