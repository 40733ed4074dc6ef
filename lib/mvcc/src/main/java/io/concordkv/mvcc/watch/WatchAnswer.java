package io.concordkv.mvcc.watch;

import io.concordkv.mvcc.Event;
import java.util.List;

/// One message to a client, with the fields of etcd's `WatchResponse`.
///
/// @param revision the revision in the header
public record WatchAnswer(
    long watchId,
    long revision,
    boolean created,
    boolean canceled,
    long compactRevision,
    String cancelReason,
    boolean fragment,
    List<Event> events) {
  public WatchAnswer {
    events = events instanceof SharedEvents ? events : List.copyOf(events);
  }
}
