package io.concordkv.server.rpc;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.node.EtcdStore;
import io.concordkv.node.api.Reply;
import io.concordkv.node.maintenance.EtcdSnapshots;
import io.concordkv.proto.etcdserverpb.SnapshotRequest;
import io.concordkv.proto.etcdserverpb.SnapshotResponse;
import io.concordkv.server.call.LeaderRule;
import io.concordkv.server.call.OpenStreams;
import io.concordkv.server.call.ReceivedMessage;
import io.concordkv.server.wire.ApiLevel;
import io.concordkv.server.wire.ByteStrings;
import io.concordkv.server.wire.ErrorStatuses;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Streams the state of this member to `etcdctl snapshot save`. It reads the next part after the
/// previous one is sent, so a slow client occupies the memory of one part.
final class SnapshotCall extends ServerCall.Listener<ReceivedMessage<SnapshotRequest>>
    implements Reply<EtcdSnapshots.Stream>, OpenStreams.Stream {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotCall.class);

  private final ServerCall<ReceivedMessage<SnapshotRequest>, SnapshotResponse> call;
  private final EtcdStore store;
  private final OpenStreams streams;
  private final boolean needsLeader;
  private EtcdSnapshots.@Nullable Stream snapshot;
  private long left;
  private boolean waiting;
  private boolean ended;

  private SnapshotCall(
      ServerCall<ReceivedMessage<SnapshotRequest>, SnapshotResponse> call,
      Metadata headers,
      EtcdStore store,
      OpenStreams streams) {
    this.call = call;
    this.store = store;
    this.streams = streams;
    needsLeader = LeaderRule.askedFor(headers);
  }

  static ServerCall.Listener<ReceivedMessage<SnapshotRequest>> start(
      ServerCall<ReceivedMessage<SnapshotRequest>, SnapshotResponse> call,
      Metadata headers,
      EtcdStore store,
      OpenStreams streams) {
    var stream = new SnapshotCall(call, headers, store, streams);
    call.request(1);
    streams.add(stream);
    return stream;
  }

  @Override
  public boolean needsLeader() {
    return needsLeader;
  }

  /// A stopping server lets this call finish.
  @Override
  public boolean endless() {
    return false;
  }

  @Override
  public void onMessage(ReceivedMessage<SnapshotRequest> message) {
    switch (message) {
      case ReceivedMessage.Refused<SnapshotRequest>(var why) -> end(why);
      case ReceivedMessage.Message<SnapshotRequest> _ -> store.etcdSnapshots().open(this);
    }
  }

  @Override
  public synchronized void done(EtcdSnapshots.Stream opened) {
    if (ended) {
      opened.close();
      return;
    }
    snapshot = opened;
    left = opened.bytes();
    opened.omitted().warnings().forEach(LOG::warn);
    call.sendHeaders(new Metadata());
    opened.next(this::send, this::failed);
  }

  @Override
  public void failed(ConcordException error) {
    end(ErrorStatuses.of(error.code()));
  }

  private synchronized void send(List<Bytes> blobs) {
    if (ended || snapshot == null) {
      return;
    }
    for (var blob : blobs) {
      // The last blob is the checksum, which is not part of the size.
      left = Math.max(0, left - blob.length());
      call.sendMessage(
          SnapshotResponse.newBuilder()
              .setRemainingBytes(left)
              .setBlob(ByteStrings.of(blob))
              .setVersion(ApiLevel.STORAGE)
              .build());
    }
    if (blobs.isEmpty()) {
      end(Status.OK);
    } else if (call.isReady()) {
      snapshot.next(this::send, this::failed);
    } else {
      waiting = true;
    }
  }

  @Override
  public synchronized void onReady() {
    if (waiting && !ended && snapshot != null) {
      waiting = false;
      snapshot.next(this::send, this::failed);
    }
  }

  @Override
  public void onCancel() {
    release();
  }

  @Override
  public synchronized void end(Status status) {
    if (!ended) {
      release();
      call.close(status, new Metadata());
    }
  }

  private synchronized void release() {
    if (!ended) {
      ended = true;
      streams.remove(this);
      if (snapshot != null) {
        snapshot.close();
      }
    }
  }
}
