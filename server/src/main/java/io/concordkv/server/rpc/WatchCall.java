package io.concordkv.server.rpc;

import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.watch.WatchAnswer;
import io.concordkv.mvcc.watch.WatchSink;
import io.concordkv.node.EtcdStore;
import io.concordkv.node.api.Header;
import io.concordkv.node.api.WatchHandle;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.server.call.LongCall;
import io.concordkv.server.call.OpenStreams;
import io.concordkv.server.call.ReceivedMessage;
import io.concordkv.server.call.UnsentAnswers;
import io.concordkv.server.wire.AnswerHeaders;
import io.concordkv.server.wire.ErrorStatuses;
import io.concordkv.server.wire.WatchMessages;
import io.grpc.Metadata;
import io.grpc.ServerCall;

/// One watch stream. It passes the messages of the client to the watch handle of the node, and the
/// events of the node to the client. A half-close by the client does not end the stream, as in
/// etcd.
final class WatchCall extends LongCall<WatchRequest, WatchResponse> implements WatchSink {
  /// Limit of buffered bytes before the node must pause. All streams share a total limit, so with
  /// many streams each of them gets less.
  private static final int READY_BYTES = 1 << 20;

  private static final int LEAST_READY_BYTES = 32 << 10;

  /// New watches that may delay other calls. A client may create ten thousand at a time.
  private static final int CREATED_AT_ONCE = 16;

  private final EtcdStore store;
  private final UnsentAnswers unsent;
  private final WatchHandle handle;
  private final WatchAnswerQueue answers = new WatchAnswerQueue(this::send, this::resume);

  private int created;

  private WatchCall(
      ServerCall<ReceivedMessage<WatchRequest>, WatchResponse> call,
      Metadata headers,
      EtcdStore store,
      OpenStreams streams,
      UnsentAnswers unsent) {
    super(call, headers, streams);
    this.store = store;
    this.unsent = unsent;
    call.setOnReadyThreshold((int) unsent.share(streams.size(), LEAST_READY_BYTES, READY_BYTES));
    open();
    this.handle = store.watch(this, sender());
  }

  static ServerCall.Listener<ReceivedMessage<WatchRequest>> start(
      ServerCall<ReceivedMessage<WatchRequest>, WatchResponse> call,
      Metadata headers,
      EtcdStore store,
      OpenStreams streams,
      UnsentAnswers unsent) {
    return new WatchCall(call, headers, store, streams, unsent).begin();
  }

  @Override
  protected void received(WatchRequest request) {
    switch (request.getRequestUnionCase()) {
      case CREATE_REQUEST -> {
        handle.create(WatchMessages.create(request.getCreateRequest()));
        if (++created % CREATED_AT_ONCE == 0) {
          handle.after(this::next);
          return;
        }
      }
      case CANCEL_REQUEST -> handle.cancel(request.getCancelRequest().getWatchId());
      case PROGRESS_REQUEST -> handle.progress();
      case REQUESTUNION_NOT_SET -> {
        // Ignore request types that this API level does not know.
      }
    }
    next();
  }

  @Override
  public void onReady() {
    unsent.remove(call());
    handle.drained();
  }

  @Override
  public void onComplete() {
    unsent.remove(call());
  }

  @Override
  public void onCancel() {
    unsent.remove(call());
    end(ErrorStatuses.of(ErrorCode.WATCH_CANCELED));
  }

  @Override
  public boolean ready() {
    return answers.isEmpty() && call().isReady() && !unsent.full(call(), handle::drained);
  }

  @Override
  public void send(WatchAnswer answer) {
    answers.add(store.header(answer.revision()), answer);
  }

  private void resume() {
    handle.drained();
  }

  private void send(Header header, WatchAnswer answer) {
    var message = WatchMessages.answer(AnswerHeaders.of(header), answer);
    if (send(message) && !call().isReady()) {
      unsent.add(call(), message.getSerializedSize());
      // The client may have read everything in the meantime, or the call may have ended.
      if (call().isReady() || call().isCancelled()) {
        unsent.remove(call());
      }
    }
  }

  @Override
  protected void ended() {
    handle.close();
  }
}
