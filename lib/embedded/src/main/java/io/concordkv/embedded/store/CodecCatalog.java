package io.concordkv.embedded.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import io.concordkv.embedded.files.CodecFile;
import io.concordkv.embedded.files.CodecRecord;
import io.concordkv.embedded.files.FileSystemDirectory;
import io.concordkv.embedded.lock.PendingCommit;
import io.concordkv.embedded.lock.PendingCommit.Outcome;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;

/// Records the codecs of a store's named maps, and rejects commits that would mix codecs.
///
/// A commit names the codecs of the maps that it puts entries into. If such a map is empty, the
/// catalog saves them in the [CodecFile] with the commit's number, before the commit is applied.
/// This blocks the loop, so no other commit can fill the map meanwhile.
///
/// Invariants:
///
/// - The file is never behind the log. Opening a store discards changes after its last commit,
///   which covers crashes, checkpoints and restores alike.
/// - Existing entries never get a record, because their codecs are unknown.
/// - A missing record only disables the check for its map.
///
/// Owned by the store's loop. Any thread may call [#recordOf] and [#copyTo].
public final class CodecCatalog {
  /// The minimum number of new maps between two removals of unused records.
  private static final int MIN_PRUNE_INTERVAL = 64;

  private static final int MAX_INSPECTED_MAPS = 1 << 16;

  private final FileSystemDirectory directory;
  private final long store;
  private final DiskSpace space;

  /// The records by key prefix. A change replaces the whole map.
  private volatile NavigableMap<Bytes, CodecRecord> records = new TreeMap<>();

  /// The prefixes of maps whose compatible writes need no further test for emptiness until a range
  /// deletion. Otherwise, each write to a raw view or to a map without a record would need a seek.
  private final TreeSet<Bytes> inspected = new TreeSet<>();

  /// The size of the records in the file.
  private long recordsBytes;

  /// The number of new maps after which the records of empty maps are removed.
  private int mapsUntilPrune;

  CodecCatalog(FileSystem files, long store, DiskSpace space) {
    this.store = store;
    this.space = space;
    directory = new FileSystemDirectory(files, "");
  }

  /// Loads the records up to `lastCommit`. Blocks.
  void load(long lastCommit) {
    records = CodecFile.read(directory, store);
    var valid = new TreeMap<>(records);
    valid.replaceAll((_, record) -> record.upTo(lastCommit));
    valid.values().removeIf(CodecRecord.NONE::equals);
    // A rewrite also encrypts the names in a file that is plain or has an older key.
    if (!valid.equals(records) || directory.files().encrypts()) {
      save(valid);
    }
    discardUnfinished();
    recordsBytes = sizeOf(valid);
    mapsUntilPrune = MIN_PRUNE_INTERVAL - valid.size();
  }

  /// Returns the record of the map with `prefix`, or [CodecRecord#NONE].
  public CodecRecord recordOf(Bytes prefix) {
    return records.getOrDefault(prefix, CodecRecord.NONE);
  }

  /// Saves the records for a copy of the store. Call it after copying the data. Blocks.
  void copyTo(FileSystemDirectory copy, long id) {
    CodecFile.write(copy, id, records);
  }

  /// Checks and records the codecs of `commit`, and then runs `write` unless it is rejected.
  ///
  /// @param number the number that the commit gets if `write` succeeds
  Outcome apply(PendingCommit commit, Engine engine, long number, Supplier<Outcome> write) {
    forgetClearedMaps(commit.batch());
    if (commit.codecs().isEmpty()) {
      return write.get();
    }
    var changes = new TreeMap<Bytes, CodecRecord>();
    var search = new EntrySearch(engine, commit.batch());
    for (var map : commit.codecs().entrySet()) {
      var prefix = map.getKey();
      var used = map.getValue();
      var record = recordOf(prefix);
      boolean conflict = record.current().conflictsWith(used);
      if (record.current().equals(used) || (!conflict && inspected.contains(prefix))) {
        continue;
      }
      if (mapsUntilPrune > 0 && !hasSpaceFor(prefix)) {
        mapsUntilPrune--;
        markInspected(prefix);
      } else if (!search.mayKeepEntries(prefix, conflict)) {
        changes.put(prefix, record.changedTo(used, number));
      } else if (conflict) {
        return new Outcome.WrongCodec(record.current().describeConflict(prefix, used));
      } else {
        markInspected(prefix);
      }
    }
    return changes.isEmpty()
        ? write.get()
        : saveAndWrite(withChanges(commit, changes, engine), write);
  }

  private Outcome saveAndWrite(NavigableMap<Bytes, CodecRecord> next, Supplier<Outcome> write) {
    var before = records;
    if (next.equals(before)) {
      return write.get();
    }
    try {
      save(next);
    } catch (FileException failed) {
      if (failed.kind() != FileException.Kind.NO_SPACE) {
        throw failed;
      }
      discardUnfinished();
      return new Outcome.Rejected(space.fullError());
    }
    var outcome = write.get();
    if (!(outcome instanceof Outcome.Done)) {
      save(before); // another commit will get the number
    }
    return outcome;
  }

  private void save(NavigableMap<Bytes, CodecRecord> next) {
    CodecFile.write(directory, store, next);
    records = next;
    recordsBytes = sizeOf(next);
  }

  private static long sizeOf(Map<Bytes, CodecRecord> records) {
    return records.keySet().stream().mapToLong(CodecFile::recordBytes).sum();
  }

  private boolean hasSpaceFor(Bytes prefix) {
    return records.containsKey(prefix)
        || recordsBytes + CodecFile.recordBytes(prefix) <= CodecFile.MAX_RECORDS_BYTES;
  }

  private void discardUnfinished() {
    var name = CodecFile.NAME + FileSystemDirectory.UNFINISHED;
    if (directory.contains(name)) {
      directory.deleteFile(name);
    }
  }

  /// Returns the records with all changes that fit into the file.
  private NavigableMap<Bytes, CodecRecord> withChanges(
      PendingCommit commit, Map<Bytes, CodecRecord> changes, Engine engine) {
    var next = new TreeMap<>(records);
    if (mapsUntilPrune <= 0) {
      prune(next, commit.codecs().keySet(), engine);
      mapsUntilPrune = Math.max(MIN_PRUNE_INTERVAL, next.size() / 4);
    }
    mapsUntilPrune -= changes.size();
    long bytes = sizeOf(next);
    for (var change : changes.entrySet()) {
      var prefix = change.getKey();
      int added = next.containsKey(prefix) ? 0 : CodecFile.recordBytes(prefix);
      if (bytes + added <= CodecFile.MAX_RECORDS_BYTES) {
        bytes += added;
        next.put(prefix, change.getValue());
        inspected.remove(prefix);
      } else {
        markInspected(prefix);
      }
    }
    return next;
  }

  /// Removes the records of empty maps. It uses one cursor, since `hash` sorts for each scan.
  ///
  /// @param written the prefixes of the maps that are about to get entries
  private static void prune(
      NavigableMap<Bytes, CodecRecord> records, Set<Bytes> written, Engine engine) {
    if (records.isEmpty()) {
      return;
    }
    var range = new KeyRange(records.firstKey(), records.lastKey().prefixEnd());
    try (var view = engine.view();
        var cursor = view.scan(range, Order.ASCENDING)) {
      boolean found = cursor.next();
      for (var prefix : List.copyOf(records.keySet())) {
        found = found && (cursor.key().compareTo(prefix) >= 0 || cursor.seek(prefix));
        if (!written.contains(prefix) && !(found && cursor.key().startsWith(prefix))) {
          records.remove(prefix);
        }
      }
    } catch (CorruptionError | FileException _) {
      // The remaining maps may have entries, so they keep their records.
    }
  }

  private void markInspected(Bytes prefix) {
    if (inspected.size() >= MAX_INSPECTED_MAPS) {
      inspected.clear();
    }
    inspected.add(prefix);
  }

  private void forgetClearedMaps(WriteBatch batch) {
    if (inspected.isEmpty()) {
      return;
    }
    for (var change : batch.changes()) {
      if (change instanceof WriteBatch.Change.DeleteRange(var range) && !range.isEmpty()) {
        var to = range.to();
        (to == null ? inspected.tailSet(range.from()) : inspected.subSet(range.from(), to))
            .removeIf(prefix -> range.contains(KeyRange.prefix(prefix)));
      }
    }
  }

  /// Looks for the entries of maps that outlast one batch.
  private static final class EntrySearch {
    private final Engine engine;
    private final WriteBatch batch;
    private final Map<Boolean, SurvivingKeys> survivors = new TreeMap<>();

    EntrySearch(Engine engine, WriteBatch batch) {
      this.engine = engine;
      this.batch = batch;
    }

    /// @param converts whether the batch has conflicting codecs. Its puts then count as removals,
    ///   because a transaction merges the deletion and the put of a key into one put
    boolean mayKeepEntries(Bytes prefix, boolean converts) {
      var keys = survivors.computeIfAbsent(converts, _ -> new SurvivingKeys(batch, converts));
      try (var view = engine.view()) {
        return keys.last(view, prefix) != null;
      } catch (CorruptionError | FileException _) {
        // A store stays writable beside unreadable data, and the engine reports damage itself.
        return true;
      }
    }
  }
}
