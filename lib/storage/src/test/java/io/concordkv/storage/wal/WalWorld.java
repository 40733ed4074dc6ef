package io.concordkv.storage.wal;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.base.env.FileSystem;
import io.concordkv.testkit.PowerCut;
import io.concordkv.testkit.SimDisk;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A log on a simulated disk, with a list of the expected records. Each opening is compared with
/// the list: all acknowledged records, followed by any number of later ones in order.
final class WalWorld {
  static final String DIRECTORY = "wal";
  private static final Duration LONG = Duration.ofSeconds(10);

  /// A record and the position behind it.
  record At(WalRecord record, long position) {}

  final Simulation simulation;
  final WalOptions options;
  private final List<Throwable> failures = new ArrayList<>();

  /// All appended records that are not known to be lost, oldest first.
  private List<At> model = new ArrayList<>();

  /// The number of acknowledged records in [#model].
  private int acknowledged;

  private long trimmed;
  private long numbers;
  private int life;
  private @Nullable SimEnv env;
  private @Nullable Wal wal;

  WalWorld(long seed, WalOptions options) {
    simulation = new Simulation(seed);
    this.options = options;
  }

  static WalOptions small() {
    return new WalOptions(4096, Long.MAX_VALUE, 16 << 10, 1 << 20);
  }

  SimDisk disk() {
    return simulation.disk("n");
  }

  FileSystem files() {
    return java.util.Objects.requireNonNull(env).files();
  }

  Wal wal() {
    Check.that(wal != null, "the log is open");
    return java.util.Objects.requireNonNull(wal);
  }

  /// Whether the node is running.
  boolean alive() {
    return env != null && env.alive();
  }

  /// The errors that stopped the node, except a power cut.
  List<Throwable> failures() {
    return failures;
  }

  List<At> model() {
    return model;
  }

  int acknowledged() {
    return acknowledged;
  }

  /// Starts the node on the current disk. False if a power cut interrupted it.
  boolean open() {
    return open(0, true);
  }

  /// As [#open()]. If `endAt` is positive, plans a power cut, or only the death of the process, at
  /// that operation.
  boolean open(long endAt, boolean powerCut) {
    env = simulation.env("n", failures::add);
    life++;
    if (endAt > 0 && powerCut) {
      disk().powerCutAtOperation(endAt);
    } else if (endAt > 0) {
      disk().killAtOperation(endAt);
    }
    var found = new ArrayList<At>();
    try {
      wal =
          Wal.openAt(
              env, DIRECTORY, options, (record, position) -> found.add(new At(record, position)));
    } catch (PowerCut _) {
      return false;
    }
    verify(found);
    return true;
  }

  /// Kills the node without a power cut.
  void kill() {
    simulation.kill("n");
  }

  void powerCut() {
    simulation.powerCut("n");
  }

  /// Checks the records of an opening and makes them the new expectation.
  private void verify(List<At> found) {
    int skipped = 0;
    if (!found.isEmpty()) {
      while (skipped < model.size() && !model.get(skipped).equals(found.getFirst())) {
        skipped++;
      }
    } else {
      while (skipped < model.size() && model.get(skipped).position() <= trimmed) {
        skipped++;
      }
    }
    for (var gone : model.subList(0, skipped)) {
      assertThat(gone.position()).as("what is missing was trimmed").isLessThanOrEqualTo(trimmed);
    }
    var expected = model.subList(skipped, model.size());
    assertThat(found.size()).as("no more than was appended").isLessThanOrEqualTo(expected.size());
    assertThat(found).isEqualTo(expected.subList(0, found.size()));
    assertThat(skipped + found.size())
        .as("all that was acknowledged")
        .isGreaterThanOrEqualTo(acknowledged);
    model = new ArrayList<>(found);
    acknowledged = found.size();
    assertThat(wal().tail()).isNotEqualTo(WalTail.LOST);
  }

  /// Appends a record with a unique payload of `bytes` bytes.
  long append(int bytes) {
    long number = ++numbers;
    var payload = new byte[bytes];
    for (int i = 0; i < bytes; i++) {
      payload[i] = (byte) (number * 31 + i);
    }
    var record = new WalRecord(number, (int) (number & 0xFF), Bytes.wrap(payload));
    long position = wal().append(record);
    model.add(new At(record, position));
    return position;
  }

  /// Requests a sync of all appended records.
  void sync() {
    int count = model.size();
    int ofLife = life;
    wal()
        .sync(
            wal().end(),
            () -> {
              Check.that(ofLife == life, "a dead node is not told anything");
              acknowledged = Math.max(acknowledged, count);
            });
  }

  /// Syncs and waits for the result; false if the node died first.
  boolean syncAndWait() {
    int count = model.size();
    sync();
    return simulation.runUntil(() -> acknowledged >= count || !alive(), LONG) && alive();
  }

  /// Hands all records to the operating system if that is possible at once. They count as
  /// acknowledged then, so no power cut may follow.
  boolean tryWrite() {
    boolean written = wal().tryWrite();
    acknowledged = written ? model.size() : acknowledged;
    return written;
  }

  /// Requests a new segment, which also syncs all appended records.
  void rotate() {
    int count = model.size();
    int ofLife = life;
    wal()
        .rotate(() -> {
          Check.that(ofLife == life, "a dead node is not told anything");
          acknowledged = Math.max(acknowledged, count);
        });
  }

  void trim(long position) {
    trimmed = Math.max(trimmed, position);
    wal().trim(position);
  }

  /// Waits for all pending work.
  void settle() {
    simulation.runFor(LONG);
  }
}
