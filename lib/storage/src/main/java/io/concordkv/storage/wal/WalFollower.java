package io.concordkv.storage.wal;

import io.concordkv.base.env.FileSystem;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Consumer;

/// Reads a log while its owner writes it. It sees only the content of the files, so it shows the
/// state that a crash at this moment would leave. It changes nothing and reports no damage: it
/// skips unreadable parts that a later segment follows, and otherwise stops at the first position
/// without a complete group.
///
/// If unread segments were trimmed, it starts again at the oldest segment, so records may be
/// repeated.
public final class WalFollower {
  /// Small, because a call seldom reads more.
  private static final int WINDOW_BYTES = 1 << 10;

  private final FileSystem files;
  private final String directory;
  private final GroupChain chain = new GroupChain();
  private final NavigableSet<Long> firsts = new TreeSet<>();

  /// The file names at the last look, to notice new segments.
  private List<String> listed = List.of();

  /// Whether the read position is set.
  private boolean begun;

  public WalFollower(FileSystem files, String directory) {
    this.files = files;
    this.directory = directory;
  }

  /// The position behind the last record read.
  public long end() {
    return chain.end();
  }

  /// Passes on the records since the last call, in order.
  public void follow(Consumer<WalRecord> replay) {
    if (!files.exists(directory)) {
      return;
    }
    findSegments();
    while (!firsts.isEmpty()) {
      Long first = begun ? firsts.floor(chain.end()) : null;
      if (first == null) {
        first = firsts.first();
        begun = false;
      }
      Long next = firsts.higher(first);
      read(first, next == null ? Long.MAX_VALUE : next, replay);
      if (next == null || chain.end() != next) {
        return;
      }
    }
  }

  private void findSegments() {
    var names = files.list(directory);
    if (names.equals(listed)) {
      return;
    }
    firsts.clear();
    for (var name : names) {
      if (name.endsWith(WalFormat.SEGMENT_SUFFIX)) {
        firsts.add(WalRecovery.first(directory, name));
      }
    }
    listed = names;
  }

  private void read(long first, long before, Consumer<WalRecord> replay) {
    var path = WalFormat.segmentPath(directory, first);
    try (var reader = SegmentReader.open(files, path, WINDOW_BYTES)) {
      if (reader == null || reader.header().first() != first) {
        // The segment has no valid header of its own yet, so there is nothing to read.
        return;
      }
      if (!begun) {
        begun = true;
        chain.jump(first);
        chain.expect(reader.header().chain());
      }
      chain.read(reader, before, (record, _) -> replay.accept(record));
      while (before != Long.MAX_VALUE && chain.end() != before) {
        var group = reader.find(chain.end(), behind -> behind.end() <= before);
        chain.jump(group == null ? before : group.position());
        chain.read(reader, before, (record, _) -> replay.accept(record));
      }
    }
  }
}
