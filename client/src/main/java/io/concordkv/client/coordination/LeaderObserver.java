package io.concordkv.client.coordination;

import com.google.protobuf.ByteString;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Watcher;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.mvccpb.Event;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v3electionpb.LeaderResponse;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/// Returns the present leader of an election and then each new leader and value, for a single
/// reader thread. It may omit values that were replaced before it read them.
public final class LeaderObserver implements AutoCloseable {
  private final ConcordClient client;
  private final ByteString prefix;
  private final Deque<LeaderResponse> values = new ArrayDeque<>();
  private volatile @Nullable Watcher watcher;
  private volatile boolean closed;

  LeaderObserver(ConcordClient client, ByteString prefix) {
    this.client = client;
    this.prefix = prefix;
  }

  /// Waits for the next leader or value.
  ///
  /// @throws ClientException.Rejected if the server refuses the watch, or this observer is closed
  public LeaderResponse next() throws InterruptedException {
    while (values.isEmpty()) {
      var current = watcher;
      if (current == null) {
        find();
      } else {
        follow(current);
      }
    }
    return values.remove();
  }

  /// Reads the leader, or waits for the first candidate.
  private void find() throws InterruptedException {
    var answer = client.kv().range(Elections.first(prefix));
    long next = answer.getHeader().getRevision() + 1;
    if (answer.getKvsCount() > 0) {
      add(answer.getHeader(), answer.getKvs(0));
      watch(answer.getKvs(0).getKey(), ByteString.EMPTY, next);
      return;
    }
    try (var first = watch(prefix, QueuedCandidacy.end(prefix), next)) {
      while (first.next().getEventsList().stream()
          .noneMatch(event -> event.getType() == Event.EventType.PUT)) {}
    } catch (ClientException.Compacted e) {
      // The next call reads the leader again.
    } finally {
      watcher = null;
    }
  }

  private Watcher watch(ByteString key, ByteString end, long revision) {
    var opened =
        client
            .watch()
            .open(
                WatchCreateRequest.newBuilder()
                    .setKey(key)
                    .setRangeEnd(end)
                    .setStartRevision(revision)
                    .build());
    watcher = opened;
    if (closed) {
      opened.close();
    }
    return opened;
  }

  /// Reads the next values of the present leader, until its key is deleted.
  private void follow(Watcher current) throws InterruptedException {
    try {
      var message = current.next();
      for (var event : message.getEventsList()) {
        if (event.getType() == Event.EventType.DELETE) {
          current.close();
          watcher = null;
          return;
        }
        add(message.getHeader(), event.getKv());
      }
    } catch (ClientException.Compacted e) {
      watcher = null;
    }
  }

  private void add(ResponseHeader header, KeyValue pair) {
    values.add(LeaderResponse.newBuilder().setHeader(header).setKv(pair).build());
  }

  /// Any thread may call this. It wakes a waiting reader.
  @Override
  public void close() {
    closed = true;
    var current = watcher;
    if (current != null) {
      current.close();
    }
  }
}
