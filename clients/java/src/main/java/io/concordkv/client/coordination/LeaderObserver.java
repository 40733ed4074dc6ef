package io.concordkv.client.coordination;

import com.google.protobuf.ByteString;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Watcher;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.mvccpb.Event;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v3electionpb.LeaderResponse;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/// Returns the present leader of an election and then each new leader and value, for a single
/// reader thread. It may omit values that were replaced before it read them.
public final class LeaderObserver implements AutoCloseable {
  private final ConcordClient client;
  private final String name;
  private final ByteString prefix;
  private final Deque<LeaderResponse> values = new ArrayDeque<>();
  private volatile @Nullable Watcher watcher;
  private volatile boolean closed;
  private boolean vacant;

  LeaderObserver(ConcordClient client, String name) {
    this.client = client;
    this.name = name;
    this.prefix = QueuedCandidacy.prefix(name);
  }

  /// Waits for the next leader or value.
  ///
  /// @throws ClientException.Rejected if the server refuses the watch, or this observer is closed
  public LeaderResponse next() throws InterruptedException {
    while (true) {
      var value = poll(Duration.ofDays(1));
      if (value != null) {
        return value;
      }
    }
  }

  /// Waits for the next leader or value, and returns null after `timeout`. A read of the leader has
  /// the call timeout.
  public @Nullable LeaderResponse poll(Duration timeout) throws InterruptedException {
    long endNanos = System.nanoTime() + timeout.toNanos();
    while (values.isEmpty()) {
      var current = watcher;
      if (current == null) {
        find();
      } else if (!follow(current, Duration.ofNanos(endNanos - System.nanoTime()))) {
        return null;
      }
    }
    return values.remove();
  }

  /// Reads the leader, and watches its key. Without a leader, it watches for the first candidate.
  private void find() {
    var answer = Elections.readFirst(client, name);
    long next = answer.getHeader().getRevision() + 1;
    vacant = answer.getKvsCount() == 0;
    if (vacant) {
      watch(prefix, PrefixRange.of(prefix).end(), next);
    } else {
      add(answer.getHeader(), answer.getKvs(0));
      watch(answer.getKvs(0).getKey(), ByteString.EMPTY, next);
    }
  }

  private void watch(ByteString key, ByteString end, long revision) {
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
  }

  /// Reads the next values of the present leader, until another one may lead. Returns false if
  /// nothing has arrived within `timeout`.
  private boolean follow(Watcher current, Duration timeout) throws InterruptedException {
    try {
      var message = current.poll(timeout);
      if (message == null) {
        return false;
      }
      for (var event : message.getEventsList()) {
        if (vacant || event.getType() == Event.EventType.DELETE) {
          current.close();
          watcher = null;
          break;
        }
        add(message.getHeader(), event.getKv());
      }
    } catch (ClientException.Compacted e) {
      watcher = null;
    }
    return true;
  }

  private void add(ResponseHeader header, KeyValue pair) {
    values.add(LeaderResponse.newBuilder().setHeader(header).setKv(pair).build());
  }

  /// Stops observing and wakes a waiting reader. Any thread may call it.
  @Override
  public void close() {
    closed = true;
    var current = watcher;
    if (current != null) {
      current.close();
    }
  }
}
