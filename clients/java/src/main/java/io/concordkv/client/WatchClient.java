package io.concordkv.client;

import com.google.protobuf.ByteString;
import io.concordkv.client.internal.scan.CursorText;
import io.concordkv.client.internal.text.Utf8Text;
import io.concordkv.client.kv.KeyScan;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.v1.WatchPosition;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;

/// Watches new and past changes of keys.
public final class WatchClient {
  private static final Duration WITHOUT_LIMIT = Duration.ofNanos(Long.MAX_VALUE / 2);

  private final CallRouter calls;

  WatchClient(CallRouter calls) {
    this.calls = calls;
  }

  /// Starts a watch. If the start revision is 0, this returns when a member has registered the
  /// watch, so that no later change is missed. It waits at most for the call timeout; after that,
  /// the search for a member continues, and the changes until then are missed. [Watcher#revision]
  /// is 0 in this case. [#key(String)] and [#prefix(String)] wait longer.
  ///
  /// In a sharded keyspace, a range with a start revision must be in one shard. If it also requests
  /// progress notifications, it fails at its first reconnection after a split has divided it.
  public Watcher open(WatchCreateRequest request) {
    return open(request, List.of());
  }

  /// Watches the range of a scan, starting right after the scanned state, so that no change is
  /// missed. It also works in sharded keyspaces.
  public Watcher after(KeyScan pairs) {
    if (!pairs.cursor().isEmpty()) {
      return resume(pairs.range(), pairs.cursor());
    }
    var request = create(pairs.range(), pairs.revision() + 1).build();
    return new Watcher(calls, request, List.of(), CursorText.revision(pairs.cursorText()));
  }

  /// Continues a watch of a sharded keyspace where another one has ended.
  ///
  /// @param cursor the result of [Watcher#cursor] or [KeyScan#cursor]
  public Watcher resume(PrefixRange range, List<WatchPosition> cursor) {
    return open(create(range, 0).build(), cursor);
  }

  /// Watches the changes after a stored cursor, in any keyspace. If the cursor is a revision, this
  /// waits for a member, at most for the call timeout. If the keyspace has another history, or has
  /// not reached that revision, [Watcher#next] throws [ClientException.Compacted].
  ///
  /// @param cursor the result of [Watcher#cursorText] or [KeyScan#cursorText] for the same range,
  ///   also from a client in another language
  /// @throws IllegalArgumentException if the text is no cursor
  public Watcher resume(PrefixRange range, String cursor) {
    var reached = CursorText.revision(cursor);
    if (reached == null) {
      return resume(range, CursorText.positions(cursor));
    }
    var watcher =
        new Watcher(calls, create(range, reached.number() + 1).build(), List.of(), reached);
    try {
      // Without the ID of a history, another one is only recognizable until it passes the revision.
      watcher.awaitMember(calls.options().callTimeout());
    } catch (ClientException failure) {
      // The reader gets it.
    }
    return watcher;
  }

  /// Loads all pairs whose keys begin with `prefix`, and keeps them up to date until the result is
  /// closed. Each of its first calls has the call timeout.
  ///
  /// @throws IllegalStateException if the keys and values exceed [LocalCopy#MAX_BYTES]
  public LocalCopy copy(String prefix) {
    return copy(PrefixRange.of(prefix), LocalCopy.MAX_BYTES);
  }

  /// Loads all pairs of a range, and keeps this [copy][#copy(String)] up to date until it is
  /// closed. `maxBytes` limits its size.
  public LocalCopy copy(PrefixRange range, long maxBytes) {
    return LocalCopy.open(calls, range, maxBytes);
  }

  /// Returns a watch of all later changes, or fails after the call timeout.
  ///
  /// @param cursor unless it is empty, the watch has the changes after it
  Watcher registered(PrefixRange range, List<WatchPosition> cursor) {
    var watcher = new Watcher(calls, create(range, 0).build(), cursor, null);
    if (watcher.awaitMember(calls.options().callTimeout())) {
      return watcher;
    }
    watcher.close();
    if (Thread.currentThread().isInterrupted()) {
      throw new CancellationException("interrupted while waiting for a watch");
    }
    var reason = "no member has registered the watch";
    throw watcher
        .interruption()
        .or(() -> Optional.ofNullable(watcher.withoutLeader()))
        .orElseGet(() -> calls.overdue("Watch", calls.options().callTimeout(), reason));
  }

  private static WatchCreateRequest.Builder create(PrefixRange range, long revision) {
    return WatchCreateRequest.newBuilder()
        .setKey(range.key())
        .setRangeEnd(range.end())
        .setStartRevision(revision);
  }

  private Watcher open(WatchCreateRequest request, List<WatchPosition> cursor) {
    return open(request, cursor, calls.options().callTimeout());
  }

  private Watcher open(WatchCreateRequest request, List<WatchPosition> cursor, Duration patience) {
    var watcher = new Watcher(calls, request, cursor, null);
    if (request.getStartRevision() == 0 && cursor.isEmpty()) {
      watcher.awaitMember(patience);
    }
    return watcher;
  }

  /// Watches one key, as [#open(WatchCreateRequest)] does. If the revision is compacted,
  /// [Watcher#next] throws [ClientException.Compacted].
  ///
  /// @param revision the first revision to deliver, or 0 for new changes only
  public Watcher key(ByteString key, long revision) {
    return open(WatchCreateRequest.newBuilder().setKey(key).setStartRevision(revision).build());
  }

  /// [Watches one key][#key(ByteString, long)] from `revision` on. The key is encoded as UTF-8.
  public Watcher key(String key, long revision) {
    return key(Utf8Text.encode(key), revision);
  }

  /// Watches all changes of a key after this call. Like [Watcher#next], it waits without a limit
  /// until a member serves the watch.
  public Watcher key(String key) {
    var request = WatchCreateRequest.newBuilder().setKey(Utf8Text.encode(key));
    return open(request.build(), List.of(), WITHOUT_LIMIT);
  }

  /// Watches all changes after this call of the keys that begin with `prefix`. It waits without a
  /// limit until a member serves the watch.
  public Watcher prefix(String prefix) {
    return open(create(PrefixRange.of(prefix), 0).build(), List.of(), WITHOUT_LIMIT);
  }

  /// Watches all keys that begin with `prefix`.
  ///
  /// @param revision the first revision to return, or 0 for only new changes
  public Watcher prefix(String prefix, long revision) {
    return open(create(PrefixRange.of(prefix), revision).build());
  }
}
