package io.concordkv.cli.source;

import io.concordkv.client.ConcordClient;
import io.concordkv.client.Watcher;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.mvccpb.Event;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The events of a range of keys, divided by revision. One thread reads it.
public final class EventStream implements AutoCloseable {
  /// Events of one revision.
  ///
  /// @param complete is false if the next part has further events of this revision
  public record Part(long revision, List<Event> events, boolean complete) {}

  /// @param next the first revision that is not complete with these parts
  public record Message(List<Part> parts, long next) {}

  private final Watcher watcher;

  /// @param revision the first revision to deliver, or 0 to start with the next change
  /// @param progress whether messages without events report the progress
  /// @param fragments whether the store divides large messages
  public EventStream(
      ConcordClient client, KeySpan span, long revision, boolean progress, boolean fragments) {
    watcher =
        client
            .watch()
            .open(
                WatchCreateRequest.newBuilder()
                    .setKey(span.start())
                    .setRangeEnd(span.end())
                    .setStartRevision(revision)
                    .setProgressNotify(progress)
                    .setFragment(fragments)
                    .build());
  }

  /// The first revision that is not completely delivered, or 0 if no member has started the watch.
  public long next() {
    return watcher.revision();
  }

  /// Asks for a message that confirms that no events are missing.
  public void requestProgress() {
    watcher.requestProgress();
  }

  /// Returns the next message, or null after `timeout`.
  ///
  /// @throws ClientException.Compacted if the store no longer has the next events
  public @Nullable Message poll(Duration timeout) throws InterruptedException {
    var message = watcher.poll(timeout);
    if (message == null) {
      return null;
    }
    var events = message.getEventsList();
    var parts = new ArrayList<Part>();
    long next = message.getHeader().getRevision() + 1;
    int from = 0;
    while (from < events.size()) {
      long revision = events.get(from).getKv().getModRevision();
      int to = from + 1;
      while (to < events.size() && events.get(to).getKv().getModRevision() == revision) {
        to++;
      }
      boolean complete = to < events.size() || !message.getFragment();
      parts.add(new Part(revision, events.subList(from, to), complete));
      next = complete ? revision + 1 : revision;
      from = to;
    }
    return new Message(parts, next);
  }

  @Override
  public void close() {
    watcher.close();
  }
}
