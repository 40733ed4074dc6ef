package io.concordkv.server.rpc;

import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.base.budget.MemoryReservation;
import io.concordkv.edge.call.LongCall;
import io.concordkv.edge.call.OpenStreams;
import io.concordkv.edge.call.ProcessLimits;
import io.concordkv.edge.call.ReceivedMessage;
import io.concordkv.edge.call.UnsentAnswers;
import io.concordkv.edge.clients.ConnectionThread;
import io.concordkv.edge.clients.OpenWatches;
import io.concordkv.edge.memory.KeyspaceMemory;
import io.concordkv.edge.sharded.ShardWatches;
import io.concordkv.edge.wire.AnswerHeaders;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.edge.wire.WatchMessages;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.watch.WatchAnswer;
import io.concordkv.mvcc.watch.WatchSink;
import io.concordkv.node.EtcdStore;
import io.concordkv.node.api.Header;
import io.concordkv.node.api.WatchHandle;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// One watch stream. It passes the messages of the client to the watch handle of the node, and the
/// events of the node to the client. A half-close by the client does not end the stream, as in
/// etcd.
final class WatchCall extends LongCall<WatchRequest, WatchResponse> implements WatchSink {
  /// Limit of buffered bytes before the node must pause. All streams share a total limit, so with
  /// many streams each of them gets less.
  private static final int READY_BYTES = 1 << 20;

  private static final int LEAST_READY_BYTES = 32 << 10;

  /// Requests that may delay other calls. A client may create ten thousand watches at a time.
  private static final int REQUESTS_AT_ONCE = 16;

  /// Overhead of a pair as a record and as a message.
  private static final long PAIR_BYTES = 320;

  private final EtcdStore store;
  private final UnsentAnswers unsent;
  private final String keyspace;
  private final MemoryAccount account;
  private final MemoryReservation watches;
  private final WatchHandle handle;
  private final OpenWatches all;
  private final OpenWatches.Stream listed;
  private final WatchAnswerQueue answers = new WatchAnswerQueue(this::send, this::resume);

  private final boolean onNetwork;
  private final boolean tracksPositions;
  private int requests;
  private volatile boolean stopping;

  /// Whether the next request waits until the client reads.
  private final AtomicBoolean stalled = new AtomicBoolean();

  private WatchCall(
      ServerCall<ReceivedMessage<WatchRequest>, WatchResponse> call,
      Metadata headers,
      EtcdStore store,
      OpenStreams streams,
      KeyspaceMemory memory,
      ProcessLimits process,
      String place) {
    super(call, headers, streams);
    this.store = store;
    onNetwork = ConnectionThread.of(call.getAttributes()) != null;
    tracksPositions = headers.containsKey(ShardWatches.POSITIONS);
    unsent = process.unsentEvents();
    keyspace = memory.keyspace();
    account = memory.watches();
    watches = account.open();
    watches.cancelWith(sender()::shed);
    call.setOnReadyThreshold((int) unsent.share(streams.size(), LEAST_READY_BYTES, READY_BYTES));
    open();
    this.handle = store.watch(this, sender());
    all = process.watches();
    listed = all.add(place, call, sender(), handle);
  }

  /// @param place the name of the keyspace or shard
  static ServerCall.Listener<ReceivedMessage<WatchRequest>> start(
      ServerCall<ReceivedMessage<WatchRequest>, WatchResponse> call,
      Metadata headers,
      EtcdStore store,
      OpenStreams streams,
      KeyspaceMemory memory,
      ProcessLimits process,
      String place) {
    return new WatchCall(call, headers, store, streams, memory, process, place).begin();
  }

  @Override
  protected void received(WatchRequest request) {
    switch (request.getRequestUnionCase()) {
      case CREATE_REQUEST -> handle.create(WatchMessages.create(request.getCreateRequest()));
      case CANCEL_REQUEST -> handle.cancel(request.getCancelRequest().getWatchId());
      case PROGRESS_REQUEST -> handle.progress();
      case REQUESTUNION_NOT_SET -> {
        // Ignore request types that this API level does not know.
      }
    }
    if (++requests % REQUESTS_AT_ONCE == 0
        || request.getSerializedSize() > KeyspaceMemory.STREAM_BYTES) {
      handle.after(() -> {
        stalled.set(true);
        readOn();
      });
    } else {
      next();
    }
  }

  /// Requests have responses, so a client that does not read cannot send more of them.
  private void readOn() {
    if (call().isReady() && stalled.compareAndSet(true, false)) {
      next();
    }
  }

  @Override
  public @Nullable String reserve(long bytes) {
    return watches.tryAdd(bytes) ? null : account.refusal(bytes).getMessage();
  }

  @Override
  public void release(long bytes) {
    watches.release(bytes);
  }

  @Override
  public void onReady() {
    unsent.remove(keyspace, call());
    readOn();
    handle.drained();
  }

  @Override
  public void onComplete() {
    unsent.remove(keyspace, call());
  }

  @Override
  public void onCancel() {
    unsent.remove(keyspace, call());
    end(ErrorStatuses.of(ErrorCode.WATCH_CANCELED));
  }

  @Override
  public boolean ready() {
    return !stopping
        && answers.isEmpty()
        && call().isReady()
        && !unsent.full(keyspace, call(), handle::drained);
  }

  @Override
  public boolean tracksPositions() {
    return tracksPositions;
  }

  @Override
  public void stop() {
    stopping = true;
    handle.reportPositions();
    handle.after(super::stop);
  }

  @Override
  public void send(WatchAnswer answer) {
    // Many streams get such a response before the first one has encoded it.
    long estimated = encodingBytes(answer);
    if (estimated > 0) {
      unsent.add(keyspace, call(), estimated);
    }
    answers.add(store.header(answer.revision()), answer);
  }

  /// The memory of a response until another thread has encoded it; 0 for one with few events.
  private static long encodingBytes(WatchAnswer answer) {
    long bytes = 0;
    if (answer.events().size() > WatchAnswerQueue.MANY_EVENTS) {
      for (var event : answer.events()) {
        bytes += bytes(event.pair()) + bytes(event.previous());
      }
    }
    return bytes;
  }

  private static long bytes(@Nullable KeyValue pair) {
    return pair == null ? 0 : PAIR_BYTES + pair.key().length() + pair.value().length();
  }

  @Override
  public void sessionEnded() {
    end(ErrorStatuses.SESSION_ENDED);
  }

  private void resume() {
    handle.drained();
  }

  private void send(Header header, WatchAnswer answer, boolean onLoop) {
    var message =
        onNetwork && onLoop
            ? WatchMessages.encodedAnswer(AnswerHeaders.of(header), answer)
            : WatchMessages.answer(AnswerHeaders.of(header), answer);
    long estimated = encodingBytes(answer);
    boolean sent = send(message);
    // A call that is ready has reserved its unsent responses itself.
    if (estimated > 0 || (sent && !call().isReady())) {
      long bytes = message.getSerializedSize() + KeyspaceMemory.MESSAGE_BYTES;
      unsent.replace(keyspace, call(), estimated, bytes);
      // The client may have read everything in the meantime, or the call may have ended.
      if (!sent || call().isReady() || call().isCancelled()) {
        unsent.remove(keyspace, call());
      }
    }
  }

  @Override
  protected void ended() {
    all.remove(listed);
    handle.close();
    // The node holds the stream until it has run that task. A client may cancel streams faster.
    watches.charge(KeyspaceMemory.STREAM_BYTES);
    handle.after(watches::close);
  }
}
