package io.concordkv.cli.sink;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.util.JsonFormat;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.transfer.RepeatedWrites;
import io.concordkv.client.KvClient;
import io.concordkv.client.coordination.Leadership;
import io.concordkv.client.kv.KvBatch;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.proto.v1.WatchPosition;
import io.concordkv.proto.v1.WatchRangeRequest;
import java.util.List;

/// The stored position of a sink: the `WatchRangeRequest` that continues its stream, as JSON. Only
/// the present leader of the sink can change it.
final class SinkPosition {
  /// The prefix of the elections and positions of all sinks. No sink delivers these keys.
  static final String PREFIX = "/concord/sinks/";

  private final KvClient kv;
  private final String key;
  private final io.concordkv.proto.v1.KeyRange range;
  private final Leadership leadership;

  SinkPosition(KvClient kv, String folder, String prefix, Leadership leadership) {
    this.kv = kv;
    this.leadership = leadership;
    key = folder + "position";
    var keys = PrefixRange.of(prefix);
    range =
        io.concordkv.proto.v1.KeyRange.newBuilder()
            .setKey(keys.key())
            .setRangeEnd(keys.end())
            .build();
  }

  /// Empty: the sink has not delivered the present keys.
  List<WatchPosition> read() {
    var pair = kv.get(key);
    if (pair.isEmpty()) {
      return List.of();
    }
    var stored = WatchRangeRequest.newBuilder();
    try {
      JsonFormat.parser()
          .ignoringUnknownFields()
          .merge(pair.get().getValue().toStringUtf8(), stored);
    } catch (InvalidProtocolBufferException _) {
      stored.clear();
    }
    if (!stored.getRange().equals(range)) {
      throw new CommandFailure(
          ExitCode.ERROR,
          key
              + " has no position for this prefix. Give the sink another name, or start again with --resync");
    }
    return stored.getCursorList();
  }

  /// @throws SinkDelivery.Deposed if another process leads the sink
  void write(List<WatchPosition> cursor) {
    String text;
    try {
      text =
          JsonFormat.printer()
              .omittingInsignificantWhitespace()
              .print(WatchRangeRequest.newBuilder().setRange(range).addAllCursor(cursor));
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException(e);
    }
    // The key of the leader never changes after its creation.
    var write =
        new KvBatch().ifRevision(leadership.key(), leadership.fencingToken()).put(key, text);
    if (!RepeatedWrites.run(() -> kv.txn(write)).getSucceeded()) {
      throw new SinkDelivery.Deposed();
    }
  }
}
