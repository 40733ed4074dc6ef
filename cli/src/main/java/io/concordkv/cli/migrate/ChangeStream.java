package io.concordkv.cli.migrate;

import com.google.protobuf.ByteString;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.source.EventStream;
import io.concordkv.cli.source.KeySpan;
import io.concordkv.client.ClientException;
import io.concordkv.proto.mvccpb.Event;
import io.concordkv.proto.mvccpb.KeyValue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// The changes of the source from a revision on, in batches for the target.
///
/// A batch has whole revisions, so a transaction of the source becomes visible at once in the
/// target. Only a revision above the batch limits is split. If a key changes several times within a
/// batch, only the last change counts.
final class ChangeStream implements AutoCloseable {
  private static final int MAX_KEYS = 100;
  private static final long MAX_BYTES = 512 << 10;

  /// @param changes the last change of each key
  /// @param next first revision that is not complete with this batch
  record Batch(List<KeyValue> changes, long next) {}

  private final EventStream stream;
  private final Map<ByteString, KeyValue> pending = new LinkedHashMap<>();
  private long pendingBytes;
  private long next;

  /// @param revision the first revision to deliver, or 0 to start with the next change
  ChangeStream(PatientClient source, KeySpan span, long revision) {
    stream = new EventStream(source.client(), span, revision, true, true);
    next = stream.next();
    if (next == 0) {
      stream.close();
      throw new CommandFailure(
          ExitCode.BAD_CONNECTION, "etcd does not start a watch: repeat this command later");
    }
  }

  /// The first revision that is not complete in the batches so far.
  long next() {
    return next;
  }

  /// Asks the source to confirm that no changes are missing. The response is a batch.
  void requestProgress() {
    stream.requestProgress();
  }

  /// Returns the batches of the next message, or an empty list after `timeout`.
  ///
  /// @throws ClientException.Compacted if the source no longer has the next changes
  List<Batch> poll(Duration timeout) throws InterruptedException {
    var message = stream.poll(timeout);
    if (message == null) {
      return List.of();
    }
    var batches = new ArrayList<Batch>();
    for (var part : message.parts()) {
      var revision = part.events();
      long bytes = revision.stream().mapToLong(event -> event.getKv().getSerializedSize()).sum();
      if (!pending.isEmpty()
          && (pending.size() + revision.size() > MAX_KEYS || pendingBytes + bytes > MAX_BYTES)) {
        batches.add(batch(part.revision()));
      }
      revision.forEach(event -> pending.put(event.getKv().getKey(), changed(event)));
      pendingBytes += bytes;
    }
    batches.add(batch(message.next()));
    return batches;
  }

  private Batch batch(long end) {
    next = Math.max(next, end);
    var batch = new Batch(List.copyOf(pending.values()), next);
    pending.clear();
    pendingBytes = 0;
    return batch;
  }

  /// Returns a deletion as a pair with version 0.
  private static KeyValue changed(Event event) {
    return event.getType() == Event.EventType.DELETE
        ? KeyValue.newBuilder().setKey(event.getKv().getKey()).build()
        : event.getKv();
  }

  @Override
  public void close() {
    stream.close();
  }
}
