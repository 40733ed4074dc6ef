package io.concordkv.storage.engine.lsm.transfer;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.FileSystem;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.ingest.Intake;
import io.concordkv.storage.engine.lsm.compaction.RunningCompactions;
import io.concordkv.storage.engine.lsm.compaction.TablePlacement;
import io.concordkv.storage.engine.lsm.level.Levels;
import io.concordkv.storage.engine.lsm.level.TableStore;
import io.concordkv.storage.engine.lsm.table.Table;
import io.concordkv.storage.engine.lsm.table.TableRun;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Copies prepared tables into an engine.
///
/// A link would not do: checksums contain the file id, which the store assigns, and all bytes must
/// be checked anyway. So the original files stay untouched, may be on another disk, and the copies
/// get the block size, filters and compression of this engine.
public final class TableIngestion implements Intake {
  /// The limit of files, which are all open at once.
  static final int MAX_FILES = 1000;

  private final TableStore store;
  private final long tableBytes;
  private final FileSystem from;
  private final List<String> paths;
  private final List<Input> inputs = new ArrayList<>();

  /// The new tables.
  private LsmReplacement copy;

  /// The cursor in the current input, or null between inputs.
  private @Nullable TableRun run;

  /// The last copied key of the current input, or null.
  private @Nullable Bytes last;

  /// Whether the inputs have been opened and checked.
  private boolean opened;

  private boolean closed;

  /// The index of the current input.
  private int at;

  /// The number of copied entries.
  private long entries;

  /// That number at the start of the current input.
  private long entriesBefore;

  /// The new tables with their levels, once they are chosen.
  private List<Levels.Placed> placed = List.of();

  private record Input(String path, Table table) {}

  public TableIngestion(TableStore store, long tableBytes, FileSystem from, List<String> paths) {
    this.store = store;
    this.tableBytes = tableBytes;
    this.from = from;
    this.paths = List.copyOf(paths);
    copy = new LsmReplacement(store, tableBytes);
  }

  @Override
  public boolean step() {
    if (!opened) {
      opened = true;
      open();
    }
    for (long copied = 0; at < inputs.size(); at++) {
      var input = inputs.get(at);
      while (advance(input)) {
        if (store.isClosed() || copied >= store.stepBytes()) {
          return false;
        }
        var key = run().key();
        var value = run().value();
        copied += key.length() + (value == null ? 0 : value.length());
        copy.add(key, value);
        entries++;
        last = key;
      }
      checkEnd(input);
      copy.cut();
      run = null;
      last = null;
    }
    close();
    copy.seal();
    return true;
  }

  private void open() {
    if (paths.isEmpty() || paths.size() > MAX_FILES) {
      throw new ConcordException(
          ErrorCode.BAD_TABLE,
          "1 to " + MAX_FILES + " files can be ingested at once, not " + paths.size());
    }
    for (var path : paths) {
      inputs.add(new Input(path, Table.openPrepared(from, path)));
    }
    for (var input : inputs) {
      if (input.table.info().deletesRanges()) {
        throw new ConcordException(
            ErrorCode.BAD_TABLE,
            input.path + " deletes ranges, which a prepared table does not. Make it anew");
      }
    }
    for (var input : inputs) {
      if (!input.table.info().values().isEmpty()) {
        throw new ConcordException(
            ErrorCode.BAD_TABLE,
            input.path + " refers to value files, which a prepared table does not. Make it anew");
      }
    }
    inputs.sort(Comparator.comparing(input -> input.table.info().smallest()));
    for (int i = 1; i < inputs.size(); i++) {
      var before = inputs.get(i - 1);
      var next = inputs.get(i);
      if (before.table.info().largest().compareTo(next.table.info().smallest()) >= 0) {
        throw new ConcordException(
            ErrorCode.BAD_TABLE,
            "the keys of %s overlap those of %s: '%s' is in the range of both. Merge them first"
                .formatted(before.path, next.path, next.table.info().smallest()));
      }
    }
  }

  /// Moves to the next entry that is not copied yet; false at the end.
  private boolean advance(Input input) {
    try {
      var walk = run;
      if (walk == null) {
        walk = input.table.run(false);
        run = walk;
        walk.toCeiling(Bytes.EMPTY);
        entriesBefore = entries;
      } else if (last != null && walk.valid() && walk.key().equals(last)) {
        walk.next();
      }
      if (!walk.valid()) {
        return false;
      }
      var info = input.table.info();
      var low = last == null ? info.smallest() : last;
      int order = walk.key().compareTo(low);
      if (last == null ? order != 0 : order <= 0) {
        throw refuse(input, "its keys do not ascend at '" + walk.key() + "'");
      }
      return true;
    } catch (IndexOutOfBoundsException malformed) {
      throw refuse(input, "a block of it is not one of entries");
    }
  }

  private void checkEnd(Input input) {
    var info = input.table.info();
    if (entries - entriesBefore != info.entries() || !info.largest().equals(last)) {
      throw refuse(input, "it has other keys than it says of itself");
    }
  }

  private static CorruptionError refuse(Input input, String why) {
    return new CorruptionError(input.path, 0, why + ". Nothing was ingested; create it again");
  }

  @Override
  public List<KeyRange> ranges() {
    return inputs.stream().map(input -> within(input.table)).toList();
  }

  private static KeyRange within(Table table) {
    return new KeyRange(table.info().smallest(), table.info().largest().successor());
  }

  /// Chooses a level for each table, on the loop, after all earlier writes are in tables. Returns
  /// false if the tables need newer ids ([#copyAgain]).
  public boolean place(Levels levels, RunningCompactions running) {
    var found = new ArrayList<Levels.Placed>();
    for (var table : copy.tables()) {
      var info = table.info();
      int level = TablePlacement.deepest(levels, running, table);
      if (level == 0
          && levels.overlapping(0, table.span()).stream()
              .anyMatch(other -> other.info().id() > info.id())) {
        return false;
      }
      found.add(new Levels.Placed(level, table));
    }
    placed = found;
    return true;
  }

  /// Copies the tables again, with new ids, by a worker. In level 0 the id decides the age, and
  /// flushes have used higher ids since.
  public boolean copyAgain() {
    var old = copy;
    var fresh = new LsmReplacement(store, tableBytes);
    boolean whole = false;
    try {
      for (var table : old.tables()) {
        if (store.isClosed()) {
          return false;
        }
        var walk = table.run(false);
        for (walk.toCeiling(Bytes.EMPTY); walk.valid(); walk.next()) {
          fresh.add(walk.key(), walk.value());
        }
        fresh.cut();
      }
      fresh.seal();
      whole = true;
    } finally {
      if (!whole) {
        fresh.abandon();
      }
    }
    copy = fresh;
    old.abandon();
    return true;
  }

  /// The tables with the levels from [#place]. The engine owns them from now on.
  public List<Levels.Placed> placed() {
    return placed;
  }

  @Override
  public void abandon() {
    close();
    copy.abandon();
  }

  private void close() {
    if (!closed) {
      closed = true;
      inputs.forEach(input -> input.table.close());
    }
  }

  private TableRun run() {
    return Objects.requireNonNull(run);
  }
}
