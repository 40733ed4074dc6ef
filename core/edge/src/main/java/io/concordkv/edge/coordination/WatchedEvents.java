package io.concordkv.edge.coordination;

import io.concordkv.edge.local.LocalAnswers;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.grpc.Status;
import io.grpc.StatusException;

/// The events of one watch.
final class WatchedEvents implements AutoCloseable {
  private final LocalAnswers answers;

  private final CallerRequests requests;

  WatchedEvents(CallerRequests requests, LocalAnswers answers, WatchCreateRequest request) {
    this.requests = requests;
    this.answers = answers;
    answers.send(WatchRequest.newBuilder().setCreateRequest(request).build());
  }

  /// Waits for events. A response without events means that the watch was interrupted, or its
  /// revision is compacted: the caller must read the keys again.
  WatchResponse next() throws StatusException {
    try {
      while (true) {
        var answer = answers.next(WatchGrpc.getWatchMethod());
        if (answer.getEventsCount() > 0 || answer.getCompactRevision() > 0) {
          return answer;
        } else if (answer.getCanceled()) {
          throw statusOf(answer.getCancelReason()).asException();
        }
        requests.watchStarted();
      }
    } catch (StatusException e) {
      close();
      requests.watchFailed(e);
      return WatchResponse.getDefaultInstance();
    }
  }

  private static Status statusOf(String reason) {
    var overload = ErrorStatuses.ofWatchWithoutMemory(reason);
    return overload == null ? Status.UNKNOWN.withDescription(reason) : overload;
  }

  @Override
  public void close() {
    answers.close();
  }
}
