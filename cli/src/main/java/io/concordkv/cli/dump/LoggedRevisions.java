package io.concordkv.cli.dump;

import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.cli.dump.LogSurvey.Era;
import io.concordkv.cli.dump.LogSurvey.Fate;
import io.concordkv.cli.dump.StoredState.Applied;
import io.concordkv.mvcc.Mutation;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.CommandEnvelope;
import io.concordkv.node.command.EnvelopeCodec;
import io.concordkv.raft.Entry;
import io.concordkv.replica.wire.LogRecord;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Computes the results of the committed changes in a log.
///
/// A complete log is applied to an empty state. Otherwise, changes after the stored state are
/// applied to that state, and earlier ones are aligned with its history ([RevisionAlignment]). A
/// result that cannot be determined is null.
final class LoggedRevisions implements AutoCloseable {
  /// Limit of changes before the stored state that are held in memory. The log rarely keeps more:
  /// it only retains entries for slow followers.
  private static final int MAX_ALIGNED = 200_000;

  private static final long MAX_ALIGNED_BYTES = 256L << 20;

  private final Path directory;
  private final @Nullable StoredState stored;
  private final LogSurvey.@Nullable Group group;
  private final TreeMap<Long, Long> aligned = new TreeMap<>();
  private @Nullable StoredState replayed;
  private @Nullable Era era;

  /// @param directory any existing directory; it stays unchanged
  /// @param stored the state of the shard, or null if it is missing
  LoggedRevisions(Path directory, @Nullable StoredState stored, LogSurvey survey) {
    this.directory = directory;
    this.stored = stored;
    group = survey.group(ShardMap.DEFAULT_SHARD);
    if (group != null && stored != null) {
      group.applied(stored.applied());
    }
  }

  /// Whether log and stored state match. They differ if the node has written one of them in the
  /// meantime, or if they belong to different nodes.
  boolean fits() {
    return stored == null
        || group == null
        || fromTheStart(group.newest())
        || group.newest().first() == 0
        || (group.newest().first() <= stored.applied() + 1
            && stored.applied() <= group.newest().last());
  }

  private static boolean fromTheStart(Era era) {
    return era.first() == 1;
  }

  /// Returns the visitor that collects data for the alignment. Run it over the whole log before the
  /// first call of [#of].
  Aligner aligner() {
    return new Aligner();
  }

  boolean needsAligner() {
    return stored != null
        && group != null
        && fits()
        && !fromTheStart(group.newest())
        && group.newest().first() <= stored.applied();
  }

  /// Collects the changes before the stored state.
  final class Aligner implements LogSurvey.Visitor {
    private final ArrayList<Mutation> changes = new ArrayList<>();
    private final ArrayList<Long> indexes = new ArrayList<>();
    private long bytes;

    @Override
    public void record(long group, LogRecord record) {}

    @Override
    public void entry(long of, Era in, Entry entry, Fate fate) {
      if (of != ShardMap.DEFAULT_SHARD
          || group == null
          || stored == null
          || in != group.newest()
          || fate != Fate.COMMITTED
          || entry.index() > stored.applied()) {
        return;
      }
      var envelope = envelope(entry);
      if (envelope != null && envelope.command() instanceof Command.Change(var change)) {
        changes.add(change);
        indexes.add(entry.index());
        bytes += entry.bytes();
      }
    }

    void align() {
      if (stored == null || changes.size() > MAX_ALIGNED || bytes > MAX_ALIGNED_BYTES) {
        return;
      }
      long revision = stored.revision();
      long known = stored.firstKnown();
      var history = stored.history(revision - changes.size());
      var alignment =
          new RevisionAlignment(
              changes, revision, at -> at < known ? null : history.getOrDefault(at, List.of()));
      alignment.solve().forEach((place, made) -> aligned.put(indexes.get(place), made));
    }
  }

  /// Returns the result of a committed change, or null if it is unknown. Call it for all such
  /// entries in order.
  @Nullable Applied of(long ofGroup, Era in, Entry entry) {
    var change = ofGroup == ShardMap.DEFAULT_SHARD ? envelope(entry) : null;
    if (change == null || group == null) {
      return null;
    }
    if (fromTheStart(in)) {
      return replay(in).apply(change, entry.index());
    }
    if (stored == null || in != group.newest() || !fits()) {
      return null;
    }
    if (entry.index() > stored.applied()) {
      return stored.apply(change, entry.index());
    }
    var made = aligned.get(entry.index());
    return made == null ? null : new Applied(made, null);
  }

  private StoredState replay(Era in) {
    if (replayed == null || era != in) {
      if (replayed != null) {
        replayed.close();
      }
      replayed = StoredState.empty(directory);
      era = in;
    }
    return replayed;
  }

  private static @Nullable CommandEnvelope envelope(Entry entry) {
    if (entry.kind() != Entry.Kind.COMMAND) {
      return null;
    }
    try {
      return EnvelopeCodec.decode(entry.payload());
    } catch (ConcordException | CorruptionError notKnownHere) {
      return null;
    }
  }

  @Override
  public void close() {
    if (replayed != null) {
      replayed.close();
    }
  }
}
