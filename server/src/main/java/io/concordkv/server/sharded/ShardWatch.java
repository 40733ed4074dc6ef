package io.concordkv.server.sharded;

import io.concordkv.base.ErrorCode;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.server.wire.ErrorStatuses;
import io.grpc.StatusException;

/// Watches a range in one shard. If the member that serves the watch stops, or the shard moves, the
/// watch continues at another one, without a lost or repeated event.
public final class ShardWatch {
  /// Takes the responses, in order. It may block.
  public interface Sink {
    void accept(WatchResponse response) throws StatusException;
  }

  private final ShardRequests requests;
  private final long shard;
  private final WatchCreateRequest request;

  /// All events up to this revision have arrived; -1: the watch has not begun.
  private long position = -1;

  /// Whether a part of a revision has arrived. The watch cannot continue in the middle of it.
  private boolean torn;

  public ShardWatch(ShardRequests requests, long shard, WatchCreateRequest request) {
    this.requests = requests;
    this.shard = shard;
    this.request = request;
  }

  /// The revision up to which the sink has all events. For the thread of the sink.
  public long position() {
    return position;
  }

  /// Passes the responses on until the shard cancels the watch or a request fails for good. Blocks,
  /// so use it on a virtual thread.
  public void run(Sink sink) throws StatusException {
    var attempts = new ShardRetries(requests);
    while (true) {
      try (var answers = requests.start(shard, WatchGrpc.getWatchMethod(), create())) {
        boolean canceled = false;
        while (!canceled) {
          var next = answers.next();
          attempts.succeeded();
          canceled = next.getCanceled();
          boolean again = next.getCreated() && position >= 0 && !canceled;
          if (!again) {
            follow(next);
            sink.accept(next);
          }
        }
        return;
      } catch (StatusException e) {
        if (torn) {
          throw ErrorStatuses.of(ErrorCode.LEADER_CHANGED).asException();
        }
        attempts.await(e);
      }
    }
  }

  private WatchRequest create() {
    var next = position < 0 ? request : request.toBuilder().setStartRevision(position + 1).build();
    return WatchRequest.newBuilder().setCreateRequest(next).build();
  }

  private void follow(WatchResponse response) {
    long start = request.getStartRevision();
    if (response.getCreated()) {
      position = start == 0 ? response.getHeader().getRevision() : start - 1;
    } else if (response.getEventsCount() > 0) {
      torn = response.getFragment();
      position =
          torn
              ? position
              : response.getEvents(response.getEventsCount() - 1).getKv().getModRevision();
    } else if (!response.getCanceled()) {
      position = Math.max(position, response.getHeader().getRevision());
    }
  }
}
