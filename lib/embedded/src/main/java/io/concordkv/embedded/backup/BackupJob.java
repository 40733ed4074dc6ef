package io.concordkv.embedded.backup;

import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.embedded.backup.BackupManifest.Base;
import io.concordkv.embedded.backup.BackupManifest.Named;
import io.concordkv.embedded.files.CodecFile;
import io.concordkv.embedded.files.FileSystemDirectory;
import io.concordkv.embedded.files.StoreIdentity;
import io.concordkv.embedded.files.StoreLayout;
import io.concordkv.embedded.log.ArchivedSegment;
import io.concordkv.embedded.log.CommitHistory;
import io.concordkv.embedded.log.LogArchive;
import io.concordkv.embedded.store.CheckpointJob;
import io.concordkv.embedded.store.StoreConfig;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Backs up an open store, in the thread of the caller.
///
/// The copied files never change: they belong to a checkpoint that the store makes for the backup,
/// or to the archive of the log.
public final class BackupJob {
  /// Engines whose files never change, so that the base already has most of them. For other
  /// engines, an incremental backup contains the log, if it is archived.
  private static final List<String> IMMUTABLE_FILE_ENGINES = List.of("lsm");

  private static final long NO_COMMIT = 0;

  /// The open store, for the thread of a caller.
  public interface Source {
    /// A commit such that it and all earlier ones are visible.
    long publishedCommit();

    /// Makes a checkpoint in [CheckpointJob#DIRECTORY] that contains only commits that survive a
    /// crash, and waits for it.
    void checkpoint();

    /// Archives every commit that is visible now, and waits for it. Returns the reason if that
    /// fails.
    Optional<String> archiveLog();
  }

  private final Env env;
  private final StoreConfig config;
  private final @Nullable FileSystemDirectory archive;
  private final Source source;
  private final BackupWriter writer;
  private final FileSystemDirectory parent;
  private final String name;
  private final StoreIdentity store;
  private final CommitHistory history;

  /// @param archive the directory to which the log is archived
  /// @param at the directory of the new backup
  public BackupJob(
      Env env,
      StoreConfig config,
      @Nullable FileSystemDirectory archive,
      Source source,
      BackupLocation at,
      LongConsumer pace,
      ProgressMeter.Listener progress) {
    this.env = env;
    this.config = config;
    this.source = source;
    this.archive = archive;
    parent = at.parent();
    name = at.name();
    writer = new BackupWriter(parent, name, pace, progress);
    store = StoreIdentity.read(env.files(), StoreIdentity.NAME);
    history = CommitHistory.ofOpenStore(new FileSystemDirectory(env.files(), ""), store.id());
  }

  /// Makes the backup. Blocks.
  ///
  /// @param base the name of the backup to base it on; null for a full one
  public BackupManifest run(@Nullable String base) {
    if (base == null) {
      return backUpFiles(null);
    }
    var based = BackupManifest.chain(parent, base).getLast();
    if (based.manifest().store() != store.id()) {
      throw new ConcordException(
          ErrorCode.BAD_SETTING,
          "the backup " + parent.child(base).describe() + " belongs to another store");
    }
    boolean byFile = IMMUTABLE_FILE_ENGINES.contains(store.current().engine());
    return archive == null || byFile || !logContinues(based)
        ? backUpFiles(based)
        : backUpLog(based, archive);
  }

  /// Whether the store has the commits of `base`, and the engine of `base` can take its log.
  private boolean logContinues(Named base) {
    var origin = BackupOrigin.of(parent, base);
    var engine = StoreIdentity.read(env.files(), StoreIdentity.NAME).current();
    return history.upTo(source.publishedCommit()).continues(origin.history())
        && origin.migrations() == engine.number()
        && base.manifest().engine().equals(engine.engine())
        && base.manifest().settings().equals(settings(engine.engine()));
  }

  private BackupManifest backUpFiles(@Nullable Named base) {
    long to = source.publishedCommit();
    try {
      source.checkpoint();
    } catch (CorruptionError damage) {
      throw new CorruptionError(
          "the store is damaged, so there is no backup of it: " + damage.getMessage());
    }
    var copy = new FileSystemDirectory(env.files(), CheckpointJob.DIRECTORY);
    try {
      var engine =
          StoreIdentity.read(env.files(), copy.pathOf(StoreIdentity.NAME)).current().engine();
      var directory = copy.child(StoreLayout.ENGINE);
      var names = directory.files().list(directory.path());
      var kind = base == null ? BackupManifest.Kind.FULL : BackupManifest.Kind.FILES;
      return write(
          directory,
          names,
          base,
          kind,
          engine,
          to,
          // The checkpoint may have commits after `to`.
          source.publishedCommit(),
          (made, file) -> BackupVerifier.verifyFile(engine, made, file));
    } finally {
      CheckpointJob.discard(copy);
    }
  }

  private BackupManifest backUpLog(Named base, FileSystemDirectory from) {
    long published = source.publishedCommit();
    var failure = source.archiveLog();
    if (failure.isPresent()) {
      throw new ConcordException(
          ErrorCode.NO_SPACE, "the log cannot be archived: " + failure.get());
    }
    long to = base.manifest().to();
    var log = LogArchive.of(from);
    var pieces =
        log.segments().stream().filter(segment -> segment.lastCommit() > base.manifest().to());
    if (log.history().divergesFrom(history)) {
      throw log.forked();
    } else if (!logContinues(base)) {
      return backUpFiles(base); // a migration has ended meanwhile
    }
    var names = new TreeMap<String, ArchivedSegment>();
    for (var segment : pieces.toList()) {
      if (segment.firstCommit() > to + 1) {
        throw missing(base, to + 1, segment.firstCommit() - 1);
      }
      to = Math.max(to, segment.lastCommit());
      names.put(segment.name(), segment);
    }
    if (to < published) {
      throw missing(base, to + 1, published);
    }
    return write(
        from,
        List.copyOf(names.keySet()),
        base,
        BackupManifest.Kind.LOG,
        base.manifest().engine(),
        to,
        Math.max(to, BackupOrigin.of(parent, base).history().lastCommit()),
        (made, file) ->
            BackupVerifier.verifySegment(
                made, Objects.requireNonNull(names.get(file)), store.id()));
  }

  private ConcordException missing(Named base, long from, long to) {
    return new ConcordException(
        ErrorCode.BAD_SETTING,
        "the archive lacks the commits %d to %d, so no backup can be based on %s: make a full one"
            .formatted(from, to, base.name()));
  }

  private BackupManifest write(
      FileSystemDirectory from,
      List<String> names,
      @Nullable Named base,
      BackupManifest.Kind kind,
      String engine,
      long to,
      long highestCommit,
      BackupWriter.FileCheck check) {
    var manifest = base == null ? null : base.manifest();
    long time = env.clock().wall().toEpochMilli();
    return writer.write(
        from,
        names,
        manifest,
        check,
        new BackupOrigin(history.upTo(highestCommit), store.current().number()),
        CodecFile.read(new FileSystemDirectory(env.files(), ""), store.id()),
        stored ->
            new BackupManifest(
                env.random("backup").nextLong(),
                store.id(),
                kind,
                base == null ? null : new Base(base.name(), base.manifest().id()),
                engine,
                settings(engine),
                manifest == null ? NO_COMMIT : Math.min(manifest.to(), to),
                to,
                time,
                stored));
  }

  /// The settings of the engine, if the store was opened with it.
  private SortedMap<String, String> settings(String engine) {
    return engine.equals(config.engine()) ? config.settings() : new TreeMap<>();
  }
}
