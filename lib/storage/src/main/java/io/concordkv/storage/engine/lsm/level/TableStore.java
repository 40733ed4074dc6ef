package io.concordkv.storage.engine.lsm.level;

import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileSystem;
import io.concordkv.storage.engine.EngineMetrics;
import io.concordkv.storage.engine.WriteWork;
import io.concordkv.storage.engine.lsm.manifest.Manifest;
import io.concordkv.storage.engine.lsm.manifest.ManifestEdit;
import io.concordkv.storage.engine.lsm.options.LsmOptions;
import io.concordkv.storage.engine.lsm.options.TableOptions;
import io.concordkv.storage.engine.lsm.options.ValueOptions;
import io.concordkv.storage.engine.lsm.table.Table;
import io.concordkv.storage.engine.lsm.table.TableFormat;
import io.concordkv.storage.engine.lsm.table.TableInfo;
import io.concordkv.storage.engine.lsm.table.TableWriter;
import io.concordkv.storage.engine.lsm.table.ValueFile;
import io.concordkv.storage.engine.lsm.table.ValueFileFormat;
import io.concordkv.storage.engine.lsm.table.ValueFileUsage;
import io.concordkv.storage.engine.lsm.table.ValueFileWriter;
import io.concordkv.storage.engine.lsm.table.ValueFiles;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

/// Creates, opens and deletes tables and value files. Thread-safe.
public final class TableStore {
  /// A table's writer keeps 8 bytes of each key for the filter, in an array that doubles. Several
  /// writers together should need only a part of the memory.
  private static final int MEMORY_BYTES_PER_ENTRY = 96;

  private static final int MIN_ENTRIES = 1 << 14;

  private static final int STEP_BYTES = 1 << 20;

  private final FileSystem files;
  private final String directory;
  private final TableOptions options;
  private final ValueOptions values;
  private final TableCaches caches;
  private final ValueFiles valueFiles;
  private final FileIds ids;
  private final Runnable beforeFile;
  private final AtomicBoolean closed = new AtomicBoolean();

  /// The number of bytes that a flush or a compaction writes in one step.
  private volatile int stepBytes = STEP_BYTES;

  /// The limit of entries in a new table, which bounds its writer's memory.
  private volatile long maxEntries = Long.MAX_VALUE;

  public TableStore(
      FileSystem files, String directory, LsmOptions options, TableCaches caches, FileIds ids) {
    this(files, directory, options, caches, ids, () -> {});
  }

  /// @param beforeFile runs before each creation of a file, on the thread that creates it
  public TableStore(
      FileSystem files,
      String directory,
      LsmOptions options,
      TableCaches caches,
      FileIds ids,
      Runnable beforeFile) {
    this.files = files;
    this.directory = directory;
    this.options = options.tables();
    this.values = options.values();
    this.valueFiles = new ValueFiles(files, directory, caches.files());
    this.caches = caches;
    this.ids = ids;
    this.beforeFile = beforeFile;
  }

  /// Call it before the creation of a file that this store does not create itself.
  public void beforeFile() {
    beforeFile.run();
  }

  public FileIds ids() {
    return ids;
  }

  public TableCaches caches() {
    return caches;
  }

  public FileSystem files() {
    return files;
  }

  public String directory() {
    return directory;
  }

  /// Makes new tables so small that their writers need a small part of `memoryBytes`.
  public void limitWriters(long memoryBytes) {
    maxEntries = Long.highestOneBit(Math.max(MIN_ENTRIES, memoryBytes / MEMORY_BYTES_PER_ENTRY));
  }

  /// Takes the size of steps from `env`.
  public void limitSteps(Env env) {
    stepBytes = env.limit("lsm/step-bytes", STEP_BYTES, 4000);
  }

  /// The bytes after which a step of a flush, a compaction or an ingestion ends.
  public int stepBytes() {
    return stepBytes;
  }

  /// Creates a table for `level`.
  public TableWriter create(int level, LongSupplier numbers) {
    beforeFile();
    var writer = new TableWriter(files, directory, numbers.getAsLong(), options.at(level));
    writer.limitEntries(maxEntries);
    return writer;
  }

  ValueOptions values() {
    return values;
  }

  /// Creates a value file.
  ValueFileWriter createValues(LongSupplier numbers) {
    beforeFile();
    return new ValueFileWriter(files, directory, numbers.getAsLong(), values.compression());
  }

  public Table open(TableInfo info) {
    return Table.open(files, directory, info, caches.blocks(), caches.files(), valueFiles);
  }

  public List<Levels.Placed> open(List<ManifestEdit.Placed> placed) {
    var tables =
        placed.stream().map(each -> new Levels.Placed(level(each), open(each.table()))).toList();
    var overlap = Levels.overlap(tables);
    if (overlap != null) {
      throw TableFormat.damaged(
          TableFormat.path(directory, overlap.info()),
          0,
          "the manifest puts this table over another one of its level");
    }
    return tables;
  }

  private int level(ManifestEdit.Placed placed) {
    if (placed.level() >= Levels.COUNT) {
      throw TableFormat.damaged(
          TableFormat.path(directory, placed.table()),
          0,
          "the manifest puts this table into level "
              + placed.level()
              + ", and there are "
              + Levels.COUNT);
    }
    return placed.level();
  }

  /// Makes the names of finished tables durable and opens them.
  public List<Table> publish(List<TableInfo> finished) {
    if (!finished.isEmpty()) {
      files.syncDirectory(directory);
    }
    return finished.stream().map(this::open).toList();
  }

  public void delete(TableInfo info) {
    files.delete(TableFormat.path(directory, info));
  }

  void deleteValues(ValueFile file) {
    files.delete(file.path());
  }

  /// Deletes a value file that was written here.
  void deleteValues(long id) {
    files.delete(ValueFileFormat.path(directory, id));
  }

  /// A manifest edit whose next file id is above all assigned ones.
  public ManifestEdit edit(
      boolean replaced, long mark, List<Table> removed, List<Levels.Placed> added) {
    return edit(replaced, ids.above(), mark, removed, added);
  }

  public ManifestEdit edit(
      boolean replaced, long nextFile, long mark, List<Table> removed, List<Levels.Placed> added) {
    return new ManifestEdit(
        Manifest.MAIN_TREE,
        replaced,
        nextFile,
        mark,
        removed.stream().map(table -> table.info().id()).toList(),
        added.stream()
            .map(placed -> new ManifestEdit.Placed(placed.level(), placed.table().info()))
            .toList());
  }

  public long cachedBytes() {
    return caches.blocks().bytes();
  }

  /// The metrics of the engine, completed by those of the cache and the levels.
  public EngineMetrics metrics(
      EngineMetrics engine, long debtBytes, long stalledWrites, Levels levels, WriteWork work) {
    var values = levels.values();
    return new EngineMetrics(
        engine.count(),
        engine.sizes(),
        caches.blocks().hits(),
        caches.blocks().misses(),
        debtBytes,
        stalledWrites,
        ValueFileUsage.fileBytes(values),
        ValueFileUsage.bytes(values),
        levels.all().stream().filter(table -> table.damage() != null).count(),
        work,
        engine.operations());
  }

  /// Prevents further writes: another engine may own the directory from now on.
  public void close() {
    closed.set(true);
  }

  public boolean isClosed() {
    return closed.get();
  }
}
