package io.concordkv.cli.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.programs.Ran;
import io.concordkv.embedded.BackupOptions;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.Options;
import io.concordkv.embedded.PreparedTable;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.WriteBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs `concord engine`, as a process where it is killed.
final class EngineIT {
  private static final Path ROOT = Path.of(System.getProperty("concord.root", "../..")).normalize();
  private static final int BATCHES = 20;

  /// So many pairs that a command still runs when it is killed.
  private static final int MANY_PAIRS = 200_000;

  private int pairs = 2_000;

  @TempDir private Path directory;

  private Path store() {
    return directory.resolve("store");
  }

  private List<String> command(String... words) {
    var command = new ArrayList<String>();
    command.add(ROOT.resolve("bin/concord").toString());
    command.add("engine");
    command.addAll(List.of(words));
    return command;
  }

  private static Ran engine(String... words) {
    return LocalCommand.run(
        Stream.concat(Stream.of("engine"), Stream.of(words)).toArray(String[]::new));
  }

  private List<String> move(String from, String to) {
    return command("migrate", "--from=" + from, "--to=" + to, store().toString());
  }

  private Ran migrate(String from, String to) {
    return engine("migrate", "--from=" + from, "--to=" + to, store().toString());
  }

  private void fill() {
    try (var db = ConcordDb.open(store(), Options.DEFAULT)) {
      for (int i = 0; i < pairs; i += pairs / BATCHES) {
        var batch = new WriteBatch();
        for (int j = i; j < i + pairs / BATCHES; j++) {
          batch.put(Bytes.of("key-" + j), Bytes.of("value-" + j));
        }
        db.write(batch);
      }
    }
  }

  private long count(String engine) {
    try (var db = ConcordDb.open(store(), Options.DEFAULT.withEngine(engine))) {
      assertThat(db.get(Bytes.of("key-" + (pairs - 1))))
          .isEqualTo(Bytes.of("value-" + (pairs - 1)));
      return db.count(KeyRange.ALL);
    }
  }

  @Test
  void engines_and_their_settings_are_listed() {
    var list = engine("list");
    assertThat(list.exit()).isZero();
    assertThat(list.out())
        .contains("lsm", "bplustree", "array", "redblack", "hash", "skiplist", "jsonfile");
    assertThat(engine("show", "lsm").out())
        .contains("memtable-bytes", "1 KiB to 1 GiB; default 32 MiB");
    assertThat(LocalCommand.help("engine verify"))
        .contains("--output")
        .doesNotContain("--endpoints");
    assertThat(engine("verify", "-w", "json", directory.toString()).err())
        .contains("unknown flag: -w");
    var unknown = engine("show", "nonesuch");
    assertThat(unknown.exit()).isEqualTo(1);
    assertThat(unknown.err()).contains("there is no engine 'nonesuch'", "bplustree");
  }

  @Test
  void a_store_migrates_back_and_forth_and_errors_change_nothing() {
    checkMigration();
  }

  private void checkMigration() {
    fill();
    assertThat(engine("migrate", "--from=lsm", "--to=bplustree", directory.toString()).err())
        .contains("is not the directory of an embedded store");
    var wrong = migrate("hash", "bplustree");
    assertThat(wrong.exit()).isEqualTo(1);
    assertThat(wrong.err()).contains("uses the engine 'lsm', not 'hash'");
    var refused = migrate("lsm", "nonesuch");
    assertThat(refused.exit()).isEqualTo(1);
    assertThat(refused.err()).contains("there is no engine 'nonesuch'");

    var there = migrate("lsm", "bplustree");
    assertThat(there)
        .isEqualTo(new Ran(0, "moved " + pairs + " key-value pairs from lsm to bplustree\n", ""));
    assertThat(count("bplustree")).isEqualTo(pairs);
    assertThat(migrate("bplustree", "lsm").exit()).isZero();
    assertThat(count("lsm")).isEqualTo(pairs);
  }

  @Tag("long")
  @Test
  void a_killed_migration_loses_nothing() throws Exception {
    pairs = MANY_PAIRS;
    fill();
    var names = List.of("lsm", "bplustree");
    for (int i = 0; i < 5; i++) {
      var from = engineOf();
      var to = names.get(1 - names.indexOf(from));
      killed(move(from, to), 250 + 250 * i);
      assertThat(count(engineOf())).isEqualTo(pairs);
    }
  }

  @Test
  void compaction_reclaims_overwritten_and_deleted_data() throws IOException {
    checkCompaction();
  }

  private void checkCompaction() throws IOException {
    fill();
    assertThat(engine("compact", store().toString()).succeeded()).startsWith("freed ");
    long full = bytes(".sst");
    for (int round = 0; round < 3; round++) {
      fill();
    }
    try (var db = ConcordDb.open(store(), Options.DEFAULT)) {
      db.deleteRange(new KeyRange(Bytes.of("key-1"), Bytes.of("key-19")));
    }
    long left = count("lsm");
    long before = bytes("");

    var compacted = engine("compact", store().toString());

    assertThat(compacted.err()).isEmpty();
    assertThat(compacted.succeeded())
        .isEqualTo("freed %,d of %,d bytes%n".formatted(Math.max(0, before - bytes("")), before));
    // The size of the log depends on what earlier background work has already deleted.
    assertThat(bytes(".sst")).isLessThan(full * 2 / 3);
    assertThat(count("lsm")).isEqualTo(left).isLessThan(pairs);
    assertThat(engine("compact", store().toString()).succeeded()).startsWith("freed ");

    assertThat(engine("compact", directory.toString()).err())
        .contains("is not the directory of an embedded store");
    assertThat(engine("compact", "--setting=wings=2", store().toString()).err())
        .contains("no setting 'wings'");
    try (var _ = ConcordDb.open(store(), Options.DEFAULT)) {
      assertThat(engine("compact", store().toString()).exit()).isEqualTo(6);
    }
    assertThat(LocalCommand.help("engine compact")).contains("--archive", "ConcordDb.compact");
  }

  @Tag("long")
  @Test
  void a_large_store_migrates_and_is_compacted() throws IOException {
    pairs = MANY_PAIRS;
    checkMigration();
    checkCompaction();
  }

  @Tag("long")
  @Test
  void a_large_store_is_repaired() throws Exception {
    pairs = MANY_PAIRS;
    checkRepair();
  }

  private long bytes(String extension) throws IOException {
    try (var paths = Files.walk(store())) {
      return paths
          .filter(path -> Files.isRegularFile(path) && path.toString().endsWith(extension))
          .mapToLong(path -> path.toFile().length())
          .sum();
    }
  }

  @Test
  void prepared_tables_are_ingested_and_other_files_are_refused() throws Exception {
    try (var db = ConcordDb.open(store(), Options.DEFAULT)) {
      db.put(Bytes.of("b"), Bytes.of("old"));
      db.put(Bytes.of("z"), Bytes.of("old"));
    }
    var files = List.of(directory.resolve("one"), directory.resolve("two"));
    for (var file : files) {
      try (var table = PreparedTable.create(file)) {
        table.put(Bytes.of(file.endsWith("one") ? "a" : "c"), Bytes.of("new"));
        table.put(Bytes.of(file.endsWith("one") ? "b" : "d"), Bytes.of("new"));
        table.finish();
      }
    }
    var store = store().toString();
    var names = files.stream().map(Path::toString).toList();
    assertThat(engine("ingest", store, names.get(0), names.get(1)))
        .isEqualTo(new Ran(0, "ingested 2 tables\n", ""));
    try (var db = ConcordDb.open(store(), Options.DEFAULT)) {
      assertThat(db.count(KeyRange.ALL)).isEqualTo(5);
      assertThat(db.get(Bytes.of("b"))).isEqualTo(Bytes.of("new"));
      assertThat(db.get(Bytes.of("z"))).isEqualTo(Bytes.of("old"));
    }
    var twice = engine("ingest", store, names.get(0), names.get(0));
    assertThat(twice.exit()).isEqualTo(1);
    assertThat(twice.err()).contains("overlap");
    var none = engine("ingest", store, store + "/STORE");
    assertThat(none.exit()).isEqualTo(3);
    assertThat(none.err()).contains("STORE", "no prepared table");
    assertThat(engine("ingest", store, directory + "/nothing").exit()).isEqualTo(6);
    assertThat(engine("ingest", directory.toString(), names.get(0)).err())
        .contains("is not the directory of an embedded store");
  }

  @Test
  void a_damaged_store_is_detected_and_its_intact_part_is_recovered() throws Exception {
    checkRepair();
  }

  private void checkRepair() throws Exception {
    fill();
    var store = store().toString();
    var good = engine("verify", store);
    assertThat(good.exit()).isZero();
    assertThat(good.out()).startsWith("lsm: ").contains("nothing is damaged");
    var copy = directory.resolve("copy").toString();
    var whole = engine("repair", store, "--to", copy, "-o", "json");
    assertThat(whole.exit()).isZero();
    assertThat(whole.out()).contains("\"engine\":\"lsm\"", "\"damaged\":0", "\"lost\":0");
    assertThat(engine("repair", store, "--to", copy).exit()).isEqualTo(6);
    try (var db = ConcordDb.open(Path.of(copy), Options.DEFAULT)) {
      assertThat(db.count(KeyRange.ALL)).isEqualTo(pairs);
    }

    var segment = first(store().resolve("log"), ".seg");
    try (var file = FileChannel.open(segment, StandardOpenOption.WRITE)) {
      file.write(ByteBuffer.wrap(new byte[] {1, 2, 3, 4}), 5000);
    }
    var bad = engine("verify", store, "-o", "json");
    assertThat(bad.exit()).isEqualTo(3);
    assertThat(bad.out()).contains("damaged file log/", "at offset");
    var saved = directory.resolve("saved");
    var repaired = engine("repair", store, "--to", saved.toString());
    assertThat(repaired.exit()).isEqualTo(3);
    assertThat(repaired.out()).contains("damaged file log/", "commits of the log");
    try (var db = ConcordDb.open(saved, Options.DEFAULT)) {
      assertThat(db.count(KeyRange.ALL)).isLessThan(pairs);
    }
    assertThat(engine("verify", directory.toString()).err()).contains("name the engine");
    assertThat(engine("verify", directory + "/nothing").exit()).isEqualTo(6);
    assertThat(engine("verify", store, "-o", "table").exit()).isEqualTo(4);
    assertThat(engine("verify", "--engine=lsm", store + "/engine").exit()).isZero();
  }

  @Tag("long")
  @Test
  void a_damaged_store_is_not_backed_up() throws IOException {
    pairs = MANY_PAIRS;
    fill();
    assertThat(engine("backup", store().toString(), backup("good").toString()).exit()).isZero();
    var table = first(store().resolve("engine"), ".sst");
    try (var file = FileChannel.open(table, StandardOpenOption.WRITE)) {
      file.write(ByteBuffer.wrap(new byte[] {1, 2, 3, 4}), 5000);
    }
    var refused = engine("backup", store().toString(), backup("bad").toString());
    assertThat(refused.exit()).isEqualTo(3);
    assertThat(refused.err()).contains("there is no backup of it", table.getFileName().toString());
    var list = engine("backups", "--verify", directory.resolve("backups").toString());
    assertThat(list.exit()).isZero();
    assertThat(list.out()).contains("verified").doesNotContain("it was never completed");
    assertThat(backup("bad")).doesNotExist();
    var none = engine("backups", "--verify", Files.createTempDirectory(directory, "").toString());
    assertThat(none.exit()).isEqualTo(3);
  }

  /// Returns the first file in `directory` whose name ends with `end`.
  private static Path first(Path directory, String end) throws IOException {
    try (var files = Files.list(directory)) {
      return files.filter(each -> each.toString().endsWith(end)).sorted().findFirst().orElseThrow();
    }
  }

  private static Process started(List<String> command) throws IOException {
    return new ProcessBuilder(command)
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
        .start();
  }

  /// Returns the engine that opens the store.
  private String engineOf() {
    try (var _ = ConcordDb.open(store(), Options.DEFAULT.withEngine("lsm"))) {
      return "lsm";
    } catch (ConcordException other) {
      assertThat(other).hasMessageContaining("uses the engine 'bplustree'");
      return "bplustree";
    }
  }

  private Path backup(String name) {
    return directory.resolve("backups").resolve(name);
  }

  private Ran restore(String backup, String... more) {
    var words = new ArrayList<>(List.of("restore", backup(backup).toString()));
    words.add(directory.resolve("restored").toString());
    words.addAll(List.of(more));
    return engine(words.toArray(String[]::new));
  }

  /// Returns the number of pairs in the restored store, and deletes it.
  private long restored() throws IOException {
    var made = directory.resolve("restored");
    try (var db = ConcordDb.open(made, Options.DEFAULT)) {
      return db.count(KeyRange.ALL);
    } finally {
      try (var paths = Files.walk(made)) {
        for (var path : paths.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(path);
        }
      }
    }
  }

  @Test
  void a_store_is_backed_up_and_restored_to_a_commit_and_a_time() throws IOException {
    var archive = directory.resolve("archive");
    var options = Options.DEFAULT.withBackup(BackupOptions.DEFAULT.withArchive(archive));
    try (var db = ConcordDb.open(store(), options)) {
      db.put(Bytes.of("a"), Bytes.of("1"));
    }
    var mon = "--archive=" + archive;
    var made = engine("backup", store().toString(), backup("mon").toString());
    assertThat(made.err()).isEmpty();
    assertThat(made.succeeded()).startsWith("made mon of ").endsWith("the commits 1 to 1\n");
    Instant between;
    try (var db = ConcordDb.open(store(), options)) {
      db.put(Bytes.of("b"), Bytes.of("1"));
      between = Instant.now();
      // The log has timestamps in milliseconds.
      while (Instant.now().toEpochMilli() <= between.toEpochMilli()) {
        Thread.onSpinWait();
      }
      db.put(Bytes.of("c"), Bytes.of("1"));
    }
    // The archive receives the last records of a run after the next opening.
    var base = "--base=" + backup("mon");
    var tue = engine("backup", base, store().toString(), backup("tue").toString());
    assertThat(tue.succeeded()).endsWith("the commits 2 to 3, based on mon\n");

    var list = engine("backups", "--verify", directory.resolve("backups").toString()).succeeded();
    assertThat(list).contains("NAME", "COMMITS", "mon", "full", "1-1", "tue", "files", "2-3");
    assertThat(list).contains("verified");

    assertThat(restore("tue").succeeded()).contains("up to commit 3, with the engine lsm");
    assertThat(restored()).isEqualTo(3);
    assertThat(restore("mon").exit()).isZero();
    assertThat(restore("mon").err()).contains("cannot restore to");
    assertThat(restored()).isEqualTo(1);
    awaitArchived(options, 3);
    assertThat(restore("mon", mon, "--until-commit=2").succeeded()).contains("up to commit 2");
    assertThat(restored()).isEqualTo(2);
    assertThat(restore("mon", mon, "--until-time=" + between).succeeded())
        .contains("up to commit 2");
    assertThat(restored()).isEqualTo(2);
    assertThat(restore("mon", mon, "--until-time=2099-01-01T00:00:00Z").succeeded())
        .contains("up to commit 3", "reached the end");
    assertThat(restored()).isEqualTo(3);

    assertThat(restore("mon", "--until-time=noon").err()).contains("'noon' is not a valid time");
    assertThat(restore("mon", "--until-time=" + between, "--until-commit=1").err())
        .contains("not both");
    assertThat(restore("tue", "--until-commit=1").err()).contains("restore an older one");
    assertThat(restore("wed").err()).contains("there is no backup");
    assertThat(engine("prune", archive.toString(), backup("tue").toString()).succeeded())
        .startsWith("removed ");

    Files.move(backup("mon").resolve("BACKUP"), backup("mon").resolve("BACKUP.new"));
    assertThat(restore("tue").exit()).isEqualTo(3);
    var broken = engine("backups", directory.resolve("backups").toString());
    assertThat(broken.exit()).isEqualTo(3);
    assertThat(broken.out()).contains("it was never completed", "tue is based on mon");
    assertThat(LocalCommand.help("engine backup")).contains("--base", "--rate", "ConcordDb.backup");
  }

  private void awaitArchived(Options options, long commit) {
    try (var db = ConcordDb.open(store(), options)) {
      while (db.archiveState().orElseThrow().commit() < commit) {
        Thread.onSpinWait();
      }
    }
  }

  @Tag("long")
  @Test
  void a_killed_backup_is_invalid_and_can_be_repeated() throws Exception {
    pairs = MANY_PAIRS;
    fill();
    var words =
        new String[] {"backup", "--rate=131072", store().toString(), backup("one").toString()};
    for (int i = 0; i < 4; i++) {
      killed(command(words), 400 + 400 * i);
      assertThat(count("lsm")).isEqualTo(pairs);
      if (Files.exists(backup("one"))) {
        assertThat(restore("one").exit()).isNotZero();
      }
    }
    words[1] = "--rate=1073741824";
    assertThat(engine(words).exit()).isZero();
    assertThat(restore("one").exit()).isZero();
    assertThat(restored()).isEqualTo(pairs);
  }

  @Tag("long")
  @Test
  void a_killed_restore_leaves_no_store_and_can_be_repeated() throws Exception {
    pairs = MANY_PAIRS;
    fill();
    assertThat(engine("backup", store().toString(), backup("one").toString()).exit()).isZero();
    var target = directory.resolve("restored");
    var words = command("restore", backup("one").toString(), target.toString());
    for (int i = 0; i < 5; i++) {
      killed(words, 250 + 60 * i);
      if (Files.exists(target)) {
        assertThat(restored()).isEqualTo(pairs);
      }
    }
    assertThat(restore("one").exit()).isZero();
    assertThat(restored()).isEqualTo(pairs);
  }

  private static void killed(List<String> command, long millis) throws Exception {
    var process = started(command);
    if (!process.waitFor(millis, TimeUnit.MILLISECONDS)) {
      process.destroyForcibly().waitFor();
    }
  }
}
