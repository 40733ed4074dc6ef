package io.concordkv.sim.store;

import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.FileException;
import io.concordkv.embedded.HostedStore;
import io.concordkv.embedded.StoppedException;
import io.concordkv.sim.engine.EngineReport;
import io.concordkv.sim.engine.MachineRun;
import io.concordkv.sim.engine.SimMachine;
import io.concordkv.sim.violation.Violation;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.PowerCut;
import io.concordkv.testkit.SimEnv;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The run of one seed: clients use a store on a machine with crashes and disk faults. All reads
/// are compared with a model. At the end all faults are healed, and the store must be complete.
public final class StoreRun {
  private static final Duration LONG = Duration.ofMinutes(5);
  private static final int TRIES = 6;
  private static final int FLOOD = 10;
  private static final String LOG = "log/";
  private static final String ENGINE = "engine/";

  /// File that reserves space, so that a store can be opened on any full disk.
  private static final String RESERVE = "reserve";

  private final StoreSetup setup;
  private final MachineRun run;
  private final SimMachine machine;
  private final Gen gen;
  private final StoreOperator operator;
  private StoreModel ledger = new StoreModel();

  private @Nullable HostedStore store;
  private boolean stopping;
  private boolean closing;
  private boolean operating;
  private boolean ended;

  /// Highest commit number that the current process has acknowledged.
  private long acknowledged;

  private int lives;

  private StoreRun(StoreSetup setup, Consumer<String> story) {
    this.setup = setup;
    run = new MachineRun("store", setup.seed(), setup.has(StoreFault.BUGGIFY), story);
    machine = run.machine();
    machine.enduresFullDisks(true);
    gen = new Gen(machine.simulation().random("work").nextLong());
    operator = new StoreOperator(setup, gen.fork());
  }

  /// Runs `seed`. If `engine` is null, the seed chooses the engine.
  public static EngineReport run(long seed, @Nullable String engine) {
    return run(StoreSetup.draw(seed, engine), _ -> {});
  }

  /// Runs one seed, and reports every event to `story`, line by line.
  public static EngineReport tell(long seed, @Nullable String engine, Consumer<String> story) {
    var setup = StoreSetup.draw(seed, engine);
    story.accept(setup.toString());
    return run(setup, story);
  }

  private static EngineReport run(StoreSetup setup, Consumer<String> story) {
    var work = new StoreRun(setup, story);
    return work.run.run(setup.options().engine(), work::work, work::stop);
  }

  /// Ends the process and its threads.
  private void stop() {
    machine.env().kill();
    machine.simulation().threads().bury();
  }

  private void tell(String what) {
    run.log(what);
  }

  private void work() {
    recover();
    for (int step = 0; step < setup.steps(); step++) {
      if (machine.alive()) {
        machine.runFor(Duration.ofNanos(gen.below(30_000_000)));
      }
      if (machine.alive()) {
        harm();
      }
      if (!machine.alive()) {
        end();
        machine.restart(setup.has(StoreFault.CRASHES));
        recover();
      }
    }
    calm();
    calm();
    if (setup.has(StoreFault.COPIES)) {
      new CopiedStores(setup, run::log, machine.simulation()::reached).run();
    }
  }

  private void harm() {
    switch (gen.weighted(30, 6, 3, 2, 2, 2)) {
      case 0 -> {
        // No fault in this step.
      }
      case 1 -> when(StoreFault.CRASHES, machine::strike);
      case 2 -> when(StoreFault.BAD_DISK, machine::spoil);
      case 3 -> when(StoreFault.FULL_DISK, machine::fill);
      case 4 -> when(StoreFault.ROT, this::rot);
      default -> when(StoreFault.RESTARTS, this::close);
    }
  }

  private void rot() {
    if (gen.flag()) {
      machine.rot(gen.oneOf("", LOG, ENGINE));
    } else {
      machine.rotEnd(LOG);
    }
  }

  private void when(StoreFault trouble, Runnable action) {
    if (setup.has(trouble)) {
      action.run();
    }
  }

  /// The environment of the clients in one process of the machine.
  private final class World implements ConcurrentClient.World {
    private final SimEnv env = machine.env();

    @Override
    public void pause(Duration duration) {
      machine.simulation().threads().pause(env, duration);
    }

    @Override
    public void strike() {
      if (setup.has(StoreFault.CRASHES)) {
        machine.end(gen.flag());
      }
    }

    @Override
    public void stallLog(Duration duration) {
      machine.stallLog(duration);
    }

    @Override
    public void acknowledged(long number) {
      acknowledged = Math.max(acknowledged, number);
      if (setup.losesNothing()) {
        ledger.promise(number);
      }
    }

    @Override
    public void reached(String mark) {
      machine.simulation().reached(mark);
    }

    /// Only the reader receives the error. The store continues.
    @Override
    public void excuse(Throwable failure) {
      boolean fault =
          switch (failure) {
            case FileException _ -> machine.troubled();
            case CorruptionError _ -> machine.damaged();
            default -> false;
          };
      if (!fault) {
        machine.excuse(failure);
      }
      tell("a client is told: " + failure);
    }
  }

  /// Starts the clients and the operator of a new process.
  private void begin(HostedStore opened) {
    lives++;
    stopping = false;
    closing = false;
    operating = true;
    ended = false;
    acknowledged = 0;
    var world = new World();
    for (int i = 0; i < setup.clients(); i++) {
      join(opened, world, "%d.%d".formatted(lives, i));
    }
    var threads = machine.simulation().threads();
    threads.start(
        world.env,
        () -> {
          while (!stopping && !closing) {
            operator.act(opened, ledger, world.env, world);
          }
          operating = false;
        });
  }

  /// Starts one more client. With an archive, the client first writes enough data that the archive
  /// may fall behind.
  private void join(HostedStore opened, World world, String name) {
    var client = new ConcurrentClient(name, opened.db(), ledger, world, gen.fork(), setup.keys());
    machine
        .simulation()
        .threads()
        .start(
            world.env,
            () -> {
              try {
                if (setup.has(StoreFault.ARCHIVE)) {
                  client.flood();
                }
                while (!stopping) {
                  client.act();
                }
              } catch (StoppedException stopped) {
                Violation.unless(
                    closing, "store.died", () -> "it stopped without a call of close: " + stopped);
                world.reached("store/closed-meanwhile");
              }
            });
  }

  /// Ends the threads of a stopped process and checks its transactions.
  private void end() {
    machine.simulation().threads().bury();
    store = null;
    run.written(ledger.settle());
  }

  /// Closes the store, which makes all acknowledged commits durable. In every second life clients
  /// still write, and all of them must get a response. In the other lives all clients finish first.
  private void close() {
    boolean meanwhile = lives % 2 == 0;
    tell(meanwhile ? "it is closed while clients write" : "it is closed");
    machine.heal();
    closing = true;
    stopping = !meanwhile;
    var opened = store;
    var threads = machine.simulation().threads();
    run("a thread does not end", meanwhile ? () -> !operating : threads::none);
    if (!machine.alive() || opened == null) {
      return;
    }
    if (meanwhile && setup.has(StoreFault.ARCHIVE)) {
      for (int i = 0; i < FLOOD; i++) {
        join(opened, new World(), "%d.late-%d".formatted(lives, i));
      }
      machine.runFor(Duration.ofNanos(gen.below(10_000_000)));
      if (!machine.alive()) {
        return;
      }
    }
    long last = ConcurrentClient.last(opened.db());
    if (setup.has(StoreFault.FULL_DISK) && gen.flag()) {
      machine.fill();
    }
    // A close may fail on a full disk in two cases. Writes in progress may no longer fit into the
    // log. Without a reserve, other files may have taken the space.
    machine.enduresFullDisks(!meanwhile && machine.has(RESERVE));
    threads.start(
        machine.env(),
        () -> {
          opened.settle();
          ended = true;
        });
    run("it does not close", () -> ended);
    run("a thread waits for a closed store", threads::none);
    boolean alive = machine.alive();
    machine.enduresFullDisks(true);
    if (alive) {
      ledger.promise(Math.max(last, acknowledged));
      machine.end(gen.flag());
    }
  }

  private void run(String complaint, BooleanSupplier until) {
    var env = machine.env();
    boolean done = machine.simulation().runUntil(() -> until.getAsBoolean() || !env.alive(), LONG);
    Violation.unless(done, "store.stands-still", () -> complaint);
  }

  /// Opens the store and compares its content with the model. Retries while a fault explains the
  /// failure.
  private void recover() {
    for (int tries = 1; store == null; tries++) {
      if (tries == TRIES) {
        machine.heal();
      }
      boolean reserved = machine.has(RESERVE);
      try {
        var opened = open();
        long last = ConcurrentClient.last(opened.db());
        tell("opened at " + last);
        // The record of the newest acknowledged group may be missing on the medium, or damaged as
        // well.
        boolean unsure = machine.harms() > 1 || (machine.damaged() && machine.lostPower());
        ledger.recovered(
            last, ConcurrentClient.content(opened.db()), unsure ? 0 : ledger.promised());
        operator.recovered(unsure ? Long.MAX_VALUE : last);
        machine.began();
        if (setup.losesNothing()) {
          ledger.promise(last);
        }
        store = opened;
        begin(opened);
      } catch (PowerCut _) {
        machine.env().kill();
        machine.restart(tries < TRIES);
      } catch (FileException failure) {
        if (failure.kind() == FileException.Kind.NO_SPACE && !reserved) {
          // Other files have taken the space that the store had reserved for its start.
          machine.simulation().reached("store/no-room-to-open");
          machine.end(false);
          machine.heal();
        } else {
          machine.excuse(failure);
        }
        machine.restart(tries < TRIES);
      } catch (CorruptionError damage) {
        machine.excuse(damage);
        run.lost();
        machine.replace();
        ledger = new StoreModel();
        operator.forget();
      }
    }
  }

  /// Opens the store with its current engine. An interrupted migration is either complete or
  /// without effect.
  private HostedStore open() {
    var left = new ArrayDeque<>(setup.engines());
    while (true) {
      try {
        return HostedStore.open(machine.env(), left.remove());
      } catch (ConcordException other) {
        if (left.isEmpty() || other.code() != ErrorCode.BAD_SETTING) {
          throw other;
        }
      }
    }
  }

  /// Heals all faults, lets all clients finish, and checks that no acknowledged commit is lost.
  private void calm() {
    machine.heal();
    if (machine.alive()) {
      machine.runFor(Duration.ofMillis(200));
    }
    if (machine.alive()) {
      close();
    }
    boolean well = ended && machine.alive();
    if (machine.alive()) {
      machine.end(false);
    }
    end();
    machine.heal();
    machine.restart(false);
    recover();
    machine.simulation().note(well ? 1 : 0);
  }
}
