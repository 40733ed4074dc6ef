package io.concordkv.bench;

import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.grpc.CallOptions;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.List;

/// One client that writes a key, and many that watch it, each over its own stream. The writer
/// continues when its write is confirmed and every watcher has received it, so each message to a
/// watcher has one event. An operation is an event; its latency starts with the write.
final class WatchLoad implements ClientLoad {
  private final ClientChannels channels;
  private final AnswerCounter tally;
  private final MethodDescriptor<byte[], byte[]> put = RawMethods.of(KVGrpc.getPutMethod());
  private final byte[] write;
  private final int clients;
  private final ClientWatches watches = ClientWatches.undecoded(this::received, this::closed);
  private boolean stopped;
  private int unseen;
  private int writes;
  private long sinceNanos;

  /// Creates the watches. Blocks.
  WatchLoad(
      ClientChannels channels, AnswerCounter tally, int clients, ByteString key, ByteString value) {
    this.channels = channels;
    this.tally = tally;
    write = PutRequest.newBuilder().setKey(key).setValue(value).build().toByteArray();
    this.clients = clients;
    var watch = List.of(WatchCreateRequest.newBuilder().setKey(key).build());
    for (int client = 0; client < clients; client++) {
      watches.open(channels.get(client), watch);
    }
    watches.awaitCreated();
  }

  @Override
  public void start() {
    writeAgain();
  }

  private void writeAgain() {
    unseen = clients + 1;
    sinceNanos = System.nanoTime();
    var call = channels.get(writes++ & Integer.MAX_VALUE).newCall(put, CallOptions.DEFAULT);
    RawMethods.send(call, new Metadata(), write, this::written);
  }

  private void written(Status status) {
    if (!status.isOk()) {
      tally.failed(status.toString());
    }
    seen();
  }

  private void received() {
    tally.answered(sinceNanos);
    seen();
  }

  private void closed(Status status) {
    if (!stopped) {
      tally.failed(status.toString());
    }
  }

  private void seen() {
    if (--unseen == 0) {
      if (stopped) {
        watches.cancel();
      } else {
        writeAgain();
      }
    }
  }

  @Override
  public void stop() {
    stopped = true;
  }

  @Override
  public boolean idle() {
    return unseen == 0;
  }
}
