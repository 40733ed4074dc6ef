package io.concordkv.raft;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// The work for the driver. The driver
///
/// 1. sends `messages` at once (the leader's appends need not wait for its own disk),
/// 2. persists `snapshot`, then `entries` (an entry replaces the stored one at its index and all
///    that follow), then `hardState`, in this order and atomically in the log,
/// 3. once that is durable (at once, if not `mustSync`) sends `messagesAfterPersist` and calls
///    [RaftNode#persisted(Ready)], in the order of the Readys,
/// 4. applies `committed` in order and calls [RaftNode#applied(long)],
/// 5. responds to `readStates` once their index is applied.
///
/// Several Readys may be in progress at once.
public record Ready(
    long number,
    Role role,
    long leader,
    @Nullable HardState hardState,
    @Nullable SnapshotMark snapshot,
    List<Entry> entries,
    boolean mustSync,
    List<Message> messages,
    List<Message> messagesAfterPersist,
    List<Entry> committed,
    List<ReadState> readStates) {
  public Ready {
    entries = List.copyOf(entries);
    messages = List.copyOf(messages);
    messagesAfterPersist = List.copyOf(messagesAfterPersist);
    committed = List.copyOf(committed);
    readStates = List.copyOf(readStates);
  }

  /// False if it has nothing to store, and no message that waits for the disk. The driver may then
  /// report it before earlier Readys, so that a disk that hangs makes none pile up.
  public boolean needsDisk() {
    return hardState != null
        || snapshot != null
        || !entries.isEmpty()
        || !messagesAfterPersist.isEmpty();
  }
}
