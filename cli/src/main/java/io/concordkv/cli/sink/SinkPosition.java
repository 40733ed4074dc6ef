package io.concordkv.cli.sink;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.util.JsonFormat;
import io.concordkv.base.ErrorCode;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.transfer.RepeatedWrites;
import io.concordkv.client.ClientException;
import io.concordkv.client.KvClient;
import io.concordkv.client.coordination.Leadership;
import io.concordkv.client.kv.KvBatch;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.member.outcome.ServerErrors;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.WatchPosition;
import io.concordkv.proto.v1.WatchRangeRequest;
import java.util.List;
import java.util.concurrent.TimeUnit;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/// The stored position of a sink: the `WatchRangeRequest` that continues its stream, as JSON. The
/// further fields `history`, `receiver`, `reset` and `millis` have the id of its history, that of
/// its receiver, the number of the last reset and the time of the write. Only the present leader of
/// the sink can advance it.
///
/// The position is on the disks of the cluster, so an older snapshot or a clone has an older one.
/// Only a process that has seen the newer position can notice that.
final class SinkPosition {
  /// The prefix of the elections and positions of all sinks. No sink delivers these keys.
  static final String PREFIX = "/concord/sinks/";

  /// The history of a position that has lost writes.
  private static final String REVERTED = "reverted";

  private final KvClient kv;
  private final String key;
  private final io.concordkv.proto.v1.KeyRange range;
  private final WatchRangeRequest.Builder stored = WatchRangeRequest.newBuilder();
  private String history = "";
  private long reset;

  /// The receiver of this process, and the stored one. That is empty before release 2.0.
  private final String receiver;

  private String storedReceiver = "";

  /// The stored text and its revision, which is 0 if there is no position.
  private String text = "";

  private long revision;

  /// Reads the position.
  SinkPosition(KvClient kv, String folder, String prefix, String receiver) {
    this.receiver = receiver;
    this.kv = kv;
    key = folder + "position";
    var keys = PrefixRange.of(prefix);
    range =
        io.concordkv.proto.v1.KeyRange.newBuilder()
            .setKey(keys.key())
            .setRangeEnd(keys.end())
            .build();
    kv.get(key).ifPresentOrElse(this::parse, () -> stored.setRange(range));
  }

  private void parse(KeyValue pair) {
    text = pair.getValue().toStringUtf8();
    revision = pair.getModRevision();
    try {
      JsonFormat.parser().ignoringUnknownFields().merge(text, stored);
      var fields = JsonMapper.shared().readTree(text);
      history = fields.path("history").asString("");
      storedReceiver = fields.path("receiver").asString("");
      reset = fields.path("reset").asLong(0);
    } catch (InvalidProtocolBufferException | JacksonException _) {
      stored.clear();
    }
  }

  /// The history of the position. It is empty without a position, and for one that was stored
  /// without a history.
  String history() {
    return history;
  }

  /// Whether the changes up to this position have gone to another receiver.
  boolean isOfOtherReceiver() {
    return stored.getCursorCount() > 0 && !storedReceiver.isEmpty() && !namesReceiver();
  }

  /// Whether the stored position has the receiver of this process.
  boolean namesReceiver() {
    return storedReceiver.equals(receiver);
  }

  /// Whether the cluster has lost a later position than this one, and no reset has followed.
  boolean isReverted() {
    return history.equals(REVERTED);
  }

  /// Marks this position as reverted, for all processes, unless the cluster has had `earlier`.
  void checkFollows(SinkPosition earlier) {
    if (earlier.revision != 0 && !isReverted() && reset <= earlier.reset && lacks(earlier)) {
      history = REVERTED;
      var mark = JsonMapper.shared().createObjectNode().put("history", history).put("reset", reset);
      var _ = RepeatedWrites.run(() -> kv.put(key, mark.toString()));
    }
  }

  /// False if a compaction hides the response.
  private boolean lacks(SinkPosition earlier) {
    var read = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key));
    if (kv.range(read.build()).getHeader().getRevision() < earlier.revision) {
      return true;
    }
    try {
      return kv.range(read.setRevision(earlier.revision).build()).getKvsList().stream()
          .noneMatch(pair -> pair.getValue().toStringUtf8().equals(earlier.text));
    } catch (ClientException e) {
      if (!ServerErrors.is(e, ErrorCode.COMPACTED)) {
        throw e;
      }
      return false;
    }
  }

  /// Drops the cursor, and returns the number of a new reset. A restore turns revisions and the
  /// stored number back, but not the clock. It counts microseconds, as the raised revisions do.
  long reset(Leadership leadership, String ofHistory) {
    reset =
        Math.max(
            Math.max(reset + 1, leadership.fencingToken()),
            TimeUnit.MILLISECONDS.toMicros(System.currentTimeMillis()));
    write(leadership, List.of(), ofHistory);
    return reset;
  }

  /// The stored cursor, or empty if the sink has not delivered the current keys.
  List<WatchPosition> cursor() {
    if (!stored.getRange().equals(range)) {
      throw new CommandFailure(
          ExitCode.ERROR,
          key
              + " has no position for this prefix. Give the sink another name, or start again with --resync");
    }
    return stored.getCursorList();
  }

  /// @throws SinkDelivery.Deposed if another process leads the sink, or the position has changed
  void write(Leadership leadership, List<WatchPosition> cursor, String ofHistory) {
    history = ofHistory;
    storedReceiver = receiver;
    String request;
    try {
      request = JsonFormat.printer().print(stored.clear().setRange(range).addAllCursor(cursor));
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException(e);
    }
    var next =
        JsonMapper.shared()
            .readValue(request, ObjectNode.class)
            .put("history", history)
            .put("receiver", receiver)
            .put("reset", reset)
            .put("millis", System.currentTimeMillis())
            .toString();
    // The key of the leader never changes after its creation.
    var write =
        new KvBatch()
            .ifRevision(leadership.key(), leadership.fencingToken())
            .ifRevision(key, revision)
            .put(key, next);
    var answer = RepeatedWrites.run(() -> kv.txn(write));
    // A repeated attempt fails if the first one has succeeded.
    revision =
        answer.getSucceeded()
            ? answer.getHeader().getRevision()
            : kv.get(key)
                .filter(pair -> pair.getValue().toStringUtf8().equals(next))
                .orElseThrow(SinkDelivery.Deposed::new)
                .getModRevision();
    text = next;
  }
}
