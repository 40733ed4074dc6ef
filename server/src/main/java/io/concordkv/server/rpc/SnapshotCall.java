package io.concordkv.server.rpc;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.call.LongCall;
import io.concordkv.edge.call.OpenStreams;
import io.concordkv.edge.call.ReceivedMessage;
import io.concordkv.edge.keyspace.SelectedKeyspace;
import io.concordkv.edge.wire.ApiLevel;
import io.concordkv.edge.wire.ByteStrings;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.node.EtcdStore;
import io.concordkv.node.api.Reply;
import io.concordkv.node.maintenance.EtcdSnapshots;
import io.concordkv.node.maintenance.SnapshotScope;
import io.concordkv.proto.etcdserverpb.SnapshotRequest;
import io.concordkv.proto.etcdserverpb.SnapshotResponse;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Streams the state of this member to `etcdctl snapshot save`. It reads the next part after the
/// previous one is sent, so a slow client occupies the memory of one part.
final class SnapshotCall extends LongCall<SnapshotRequest, SnapshotResponse>
    implements Reply<EtcdSnapshots.Stream> {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotCall.class);

  /// With the value `serializable`, the caller accepts a state that may lack acknowledged writes.
  private static final Metadata.Key<String> CONSISTENCY =
      Metadata.Key.of("concord-consistency", Metadata.ASCII_STRING_MARSHALLER);

  /// With the value `true`, the caller accepts plaintext from a member that encrypts its data.
  private static final Metadata.Key<String> PLAINTEXT =
      Metadata.Key.of("concord-plaintext", Metadata.ASCII_STRING_MARSHALLER);

  private final EtcdStore store;
  private final SnapshotScope scope;
  private EtcdSnapshots.@Nullable Stream snapshot;
  private long left;
  private boolean waiting;
  private boolean ended;

  SnapshotCall(
      ServerCall<ReceivedMessage<SnapshotRequest>, SnapshotResponse> call,
      Metadata headers,
      EtcdStore store,
      OpenStreams streams) {
    super(call, headers, streams);
    this.store = store;
    scope =
        new SnapshotScope(
            SelectedKeyspace.keyspace(headers) != null,
            "serializable".equals(headers.get(CONSISTENCY)),
            "true".equals(headers.get(PLAINTEXT)));
  }

  /// A stopping server lets this call finish.
  @Override
  public boolean endless() {
    return false;
  }

  @Override
  protected void received(SnapshotRequest request) {
    store.etcdSnapshots().open(scope, this);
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
    open();
    opened.next(this::sendPart, this::failed);
  }

  @Override
  public void failed(ConcordException error) {
    end(ErrorStatuses.of(error));
  }

  private synchronized void sendPart(List<Bytes> blobs) {
    if (ended || snapshot == null) {
      return;
    }
    for (var blob : blobs) {
      // The last blob is the checksum, which is not part of the size.
      left = Math.max(0, left - blob.length());
      boolean _ =
          send(
              SnapshotResponse.newBuilder()
                  .setRemainingBytes(left)
                  .setBlob(ByteStrings.of(blob))
                  .setVersion(ApiLevel.STORAGE)
                  .build());
    }
    if (blobs.isEmpty()) {
      end(Status.OK);
    } else if (call().isReady()) {
      snapshot.next(this::sendPart, this::failed);
    } else {
      waiting = true;
    }
  }

  @Override
  public synchronized void onReady() {
    if (waiting && !ended && snapshot != null) {
      waiting = false;
      snapshot.next(this::sendPart, this::failed);
    }
  }

  @Override
  public void onCancel() {
    end(ErrorStatuses.of(ErrorCode.CANCELED));
  }

  @Override
  protected synchronized void ended() {
    ended = true;
    if (snapshot != null) {
      snapshot.close();
    }
  }
}
