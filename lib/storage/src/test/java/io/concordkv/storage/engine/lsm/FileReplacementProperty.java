package io.concordkv.storage.engine.lsm;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.lsm.DeterministicFilesProperty.History;
import io.concordkv.storage.engine.lsm.options.LsmOptions;
import io.concordkv.storage.engine.lsm.transfer.FilePiece;
import io.concordkv.testkit.PowerCut;
import io.concordkv.testkit.Repetitions;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A deterministic engine sends its files to others that are behind, have different files, are
/// damaged or had other options, while their disks lose power. Afterwards their files equal those
/// of the sender after each flush point.
@Tag("heavy")
final class FileReplacementProperty {
  private static final int SEEDS = 1;
  private static final int MORE_SEEDS = Repetitions.of(SEEDS, 5);
  private static final int JOINERS = 3;

  /// The files of the sender at a flush point.
  private record Sent(long mark, Bytes description, List<FilePiece> pieces) {}

  @ParameterizedTest
  @ValueSource(
      strings = {
        TinyOptions.PLAIN_SETTINGS,
        TinyOptions.COMPRESSED_SETTINGS,
        TinyOptions.TIERED_SETTINGS,
        TinyOptions.SEPARATED_SETTINGS,
        TinyOptions.SEPARATED_TIERED_SETTINGS
      })
  void a_store_that_installs_files_of_another_one_writes_equal_files(String settings) {
    compareFiles(settings, SEEDS);
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(
      strings = {
        TinyOptions.PLAIN_SETTINGS,
        TinyOptions.COMPRESSED_SETTINGS,
        TinyOptions.TIERED_SETTINGS,
        TinyOptions.SEPARATED_SETTINGS,
        TinyOptions.SEPARATED_TIERED_SETTINGS
      })
  void more_stores_that_install_files_of_another_one_write_equal_files(String settings) {
    compareFiles(settings, MORE_SEEDS);
  }

  private static void compareFiles(String settings, int seeds) {
    int compared = 0;
    int shared = 0;
    for (long seed = 1; seed <= seeds; seed++) {
      var history = new History(seed);
      var donor = new Donor(seed, settings, history);
      donor.play();
      for (int joiner = 0; joiner < JOINERS; joiner++) {
        var run = new Joiner(100 * seed + joiner, settings, history, donor);
        run.play();
        compared += run.compared;
        shared += run.shared;
      }
    }
    assertThat(compared).isGreaterThan(seeds * JOINERS * 5);
    assertThat(shared).isGreaterThan(seeds);
  }

  private static final class Donor extends DeterministicRun {
    final TreeMap<Long, Files> flushPoints = new TreeMap<>();
    final TreeMap<Long, Sent> sent = new TreeMap<>();

    Donor(long seed, String settings, History history) {
      super(seed, TinyOptions.of(settings), history);
    }

    void play() {
      long end = history.changes.size();
      while (engine.durableMark() < end) {
        if (engine.mark() < end && !engine.stalled()) {
          write();
        }
        rest();
        if (flushPoints.putIfAbsent(engine.durableMark(), files()) == null && gen.oneIn(3)) {
          send();
        }
      }
      engine.close();
    }

    private void send() {
      var pieces = new ArrayList<FilePiece>();
      int bytes = gen.between(1, 400);
      try (var frozen = engine.frozenFiles()) {
        for (var piece = frozen.next(bytes); piece != null; piece = frozen.next(bytes)) {
          pieces.add(piece);
        }
        assertThat(frozen.mark()).isEqualTo(engine.durableMark());
        sent.put(frozen.mark(), new Sent(frozen.mark(), frozen.description(), pieces));
      }
    }
  }

  private static final class Joiner extends DeterministicRun {
    final Donor donor;
    int compared;
    int shared;

    /// The mark of the last comparison.
    private long looked = -1;

    Joiner(long seed, String settings, History history, Donor donor) {
      super(seed, TinyOptions.of(settings), history);
      this.donor = donor;
      if (gen.oneIn(3)) {
        engine.close();
        // Files with equal ids and different bytes, as in a rolling upgrade to a version with
        // another compression.
        var right = options;
        var others = TinyOptions.map(settings);
        if (gen.oneIn(2)) {
          others.put("block-bytes", "700");
        } else {
          others.put("compression", "lz4,none,zstd");
        }
        options = LsmOptions.of(others);
        reopen();
        options = right;
      }
    }

    void play() {
      long end = history.changes.size();
      boolean joined = false;
      while (engine.durableMark() < end) {
        try {
          if (gen.oneIn(80)) {
            trouble();
          } else if (engine.mark() < end && !engine.stalled()) {
            write();
          }
          rest();
          if (env.alive() && gen.oneIn(30)) {
            joined |= join();
          }
        } catch (PowerCut _) {
          // An expected power cut.
        }
        if (!env.alive()) {
          simulation.disk("n").spare();
          reopen();
        }
        if (joined && engine.isDeterministic() && looked != engine.durableMark()) {
          looked = engine.durableMark();
          var known = donor.flushPoints.get(looked);
          if (known != null) {
            compared++;
            assertThat(files()).as("after entry %d", looked).isEqualTo(known);
          }
        }
      }
      checkContent();
    }

    private void trouble() {
      if (gen.oneIn(4)) {
        engine.sync();
      } else {
        die();
      }
    }

    /// Installs the files of a later flush point, in most cases.
    private boolean join() {
      var entry = donor.sent.ceilingEntry(engine.mark());
      if (entry == null) {
        return false;
      }
      boolean damaged = gen.oneIn(3) && damage();
      var sent = entry.getValue();
      var files = engine.fileReplacement();
      files.begin(sent.description);
      boolean cut = !damaged && gen.oneIn(4);
      int stop = !damaged && gen.oneIn(4) ? gen.below(sent.pieces.size() + 1) : -1;
      for (int i = 0; i < sent.pieces.size() && i != stop; i++) {
        var piece = sent.pieces.get(i);
        var own = files.own(piece.name());
        if (own != null && own.equals(piece.bytes())) {
          files.addOwn(own);
          shared++;
        } else {
          files.add(piece.bytes());
        }
        if (gen.oneIn(10)) {
          rest();
        }
      }
      if (stop >= 0 && stop < sent.pieces.size()) {
        files.abandon();
        return false;
      }
      files.seal();
      if (cut) {
        simulation.disk("n").powerCutAtOperation(1 + gen.below(8));
      }
      var done = new boolean[1];
      engine.replaceWith(files, () -> done[0] = true);
      while (!done[0] && env.alive()) {
        rest();
      }
      if (done[0]) {
        assertThat(engine.isDeterministic()).isTrue();
        assertThat(engine.mark()).isEqualTo(sent.mark);
        engine.close();
        reopen();
        assertThat(engine.isDeterministic()).isTrue();
        assertThat(engine.damage()).isNull();
      }
      return done[0];
    }

    /// Damages a byte of a file permanently. Returns false if there is no file.
    private boolean damage() {
      // No pending power cut interrupts the repair.
      simulation.disk("n").spare();
      var paths =
          simulation.disk("n").paths().stream()
              .filter(path -> path.endsWith(".sst") || path.endsWith(".values"))
              .toList();
      if (paths.isEmpty()) {
        return false;
      }
      var path = gen.oneOf(paths.toArray(String[]::new));
      simulation.disk("n").corrupt(path, gen.below(simulation.disk("n").content(path).length), 8);
      return true;
    }
  }
}
