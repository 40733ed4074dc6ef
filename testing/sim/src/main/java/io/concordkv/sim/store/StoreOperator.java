package io.concordkv.sim.store;

import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileException;
import io.concordkv.embedded.BackupOptions;
import io.concordkv.embedded.HostedStore;
import io.concordkv.embedded.Options;
import io.concordkv.embedded.Restored;
import io.concordkv.embedded.Until;
import io.concordkv.sim.violation.Violation;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/// Operator of a store: flushes it, makes backups and tests their restore, each on a separate
/// machine.
final class StoreOperator {
  private static final Duration LONG = Duration.ofMinutes(5);

  private final StoreSetup setup;
  private final Gen gen;

  /// Backups survive the end of a process, but not the loss of the machine.
  private final List<FinishedBackup> backups = new ArrayList<>();

  private int named;

  StoreOperator(StoreSetup setup, Gen gen) {
    this.setup = setup;
    this.gen = gen;
  }

  /// Checks that no backup contains a commit that a crash has reverted.
  void recovered(long last) {
    for (var backup : backups) {
      Violation.unless(
          backup.least() <= last,
          "store.backup",
          () -> backup + ", but the last commit is " + last);
    }
  }

  void forget() {
    backups.clear();
  }

  void act(HostedStore store, StoreModel ledger, SimEnv env, ConcurrentClient.World world) {
    try {
      switch (gen.weighted(
          4, setup.has(StoreFault.BACKUPS) ? 8 : 0, setup.has(StoreFault.MOVES) ? 1 : 0)) {
        case 0 -> flush(store, ledger);
        case 2 -> move(store, world);
        default -> backup(store, ledger, env, world);
      }
    } catch (ConcordException refused) {
      world.reached("store/backup-refused");
    } catch (FileException | CorruptionError failure) {
      world.excuse(failure);
    }
    world.pause(Duration.ofMillis(gen.below(100)));
  }

  private void move(HostedStore store, ConcurrentClient.World world) {
    var to = gen.oneOf(setup.engines().toArray(Options[]::new));
    store.db().migrate(to.engine(), to.settings(), _ -> {});
    world.reached("store/moved");
  }

  private void flush(HostedStore store, StoreModel ledger) {
    long before = ConcurrentClient.last(store.db());
    store.db().flush();
    ledger.promise(before);
  }

  private void backup(
      HostedStore store, StoreModel ledger, SimEnv env, ConcurrentClient.World world) {
    if (!backups.isEmpty() && gen.oneIn(3)) {
      restore(gen.oneOf(backups), ledger, env, world);
      return;
    }
    if (gen.oneIn(4)) {
      world.stallLog(Duration.ofMillis(gen.below(200)));
    }
    long before = ConcurrentClient.last(store.db());
    var name = "backup-" + ++named;
    var base = backups.isEmpty() || gen.oneIn(3) ? null : gen.oneOf(backups).name();
    var info = store.backup(name, base);
    Violation.unless(
        info.to() >= before, "store.backup", () -> info + " lacks an earlier commit: " + before);
    var backup = new FinishedBackup(name, base, info.to());
    backups.add(backup);
    world.reached("store/backup-" + info.kind().name().toLowerCase(Locale.ROOT));
    if (gen.oneIn(6)) {
      world.strike();
    } else if (gen.flag()) {
      restore(backup, ledger, env, world);
    }
  }

  private void restore(
      FinishedBackup backup, StoreModel ledger, SimEnv env, ConcurrentClient.World world) {
    boolean archived = setup.has(StoreFault.ARCHIVE) && gen.flag();
    long last = ledger.last();
    var until = gen.oneIn(3) && last > 0 ? Until.commit(1 + gen.below((int) last)) : Until.NEWEST;
    var other = new Simulation(setup.seed());
    var target = other.env("restored");
    var done = new ArrayList<Restored>();
    HostedStore.restore(
        env, backup.name(), archived ? StoreSetup.ARCHIVE : null, until, target, done::add);
    boolean _ = other.runUntil(() -> !done.isEmpty(), LONG);
    Violation.unless(!done.isEmpty(), "store.stands-still", () -> backup + " is not restored");
    var restored = done.getFirst();
    other.powerCut("restored");
    var opened = HostedStore.open(other.env("restored"), options(restored)).db();
    long number = ConcurrentClient.last(opened);
    Violation.unless(
        number == restored.commit() && (!until.equals(Until.NEWEST) || number >= backup.least()),
        "store.restore",
        () -> backup + " is restored as " + restored + " and opens at " + number);
    ledger.saw("store.restore", number, ConcurrentClient.content(opened));
    other.kill("restored");
    backups.replaceAll(each ->
        each.equals(backup) && until.equals(Until.NEWEST) && !archived
            ? new FinishedBackup(each.name(), each.base(), number)
            : each);
    world.reached(archived ? "store/restored-with-archive" : "store/restored");
  }

  private Options options(Restored restored) {
    Violation.unless(
        restored.engine().equals(setup.options().engine()),
        "store.restore",
        () -> "another engine: " + restored);
    return setup.options().withBackup(BackupOptions.DEFAULT);
  }
}
