package io.concordkv.server.coordination;

import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.server.local.LocalAnswers;
import io.grpc.Status;
import io.grpc.StatusException;

/// The events of one watch.
final class WatchedEvents implements AutoCloseable {
  private final LocalAnswers answers;

  WatchedEvents(LocalAnswers answers, WatchCreateRequest request) {
    this.answers = answers;
    answers.send(WatchRequest.newBuilder().setCreateRequest(request).build());
  }

  /// Waits for events. An answer without events means that the requested revision is compacted: the
  /// caller must read the keys again.
  WatchResponse next() throws StatusException {
    while (true) {
      var answer = answers.next(WatchGrpc.getWatchMethod());
      if (answer.getEventsCount() > 0 || answer.getCompactRevision() > 0) {
        return answer;
      }
      if (answer.getCanceled()) {
        throw Status.UNKNOWN.withDescription(answer.getCancelReason()).asException();
      }
    }
  }

  @Override
  public void close() {
    answers.close();
  }
}
