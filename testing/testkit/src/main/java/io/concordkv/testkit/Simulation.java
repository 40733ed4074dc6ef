package io.concordkv.testkit;

import io.concordkv.base.Check;
import io.concordkv.base.crypt.EncryptionKeys;
import io.concordkv.base.env.FileSystem;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A deterministic simulation of several nodes in virtual time. One thread runs the events of all
/// loops in the order of time. If several loops have an event at the same instant, the seed selects
/// one; within a loop the order is fixed. The same seed and program produce the same run, which
/// [#trace()] verifies.
public final class Simulation {
  private static final int MAX_EVENTS_OF_AN_INSTANT = 1_000_000;

  private final RandomStreams streams;
  private final SplittableRandom schedule;
  private final List<SimLoop> loops = new ArrayList<>();
  private final List<SimLoop> ready = new ArrayList<>();
  private final List<Runnable> observers = new ArrayList<>();
  private final TreeMap<String, SimDisk> disks = new TreeMap<>();
  private final TreeMap<String, SimClock> clocks = new TreeMap<>();
  private final TreeMap<String, SimEnv> envs = new TreeMap<>();
  private final TreeMap<String, Integer> incarnations = new TreeMap<>();
  private final SimLoop world;
  private long nanos;
  private long sequence;
  private long loopNumbers;
  private long events;
  private long trace;
  private int eventsOfThisInstant;
  private boolean faults = true;
  private String lastRan = "";
  private @Nullable SimThreads threads;
  private @Nullable EncryptionKeys encryption;
  private final TreeSet<String> marks = new TreeSet<>();

  public Simulation(long seed) {
    streams = new RandomStreams(seed);
    schedule = streams.stream("schedule");
    world = newLoop("world");
  }

  /// Disables [io.concordkv.base.env.Env#fault] and small limits, for runs without random faults.
  public Simulation withoutFaultSites() {
    faults = false;
    return this;
  }

  /// Starts `node` on the disk of its previous life and returns the new environment. Pending work
  /// of the previous life is dropped. If a task of the node throws, the node is dead and the caller
  /// of the simulation gets the throwable.
  public SimEnv env(String node) {
    return env(node, Simulation::rethrow);
  }

  /// Starts `node` on the disk of its previous life and returns the new environment. `fatal` gets
  /// the throwables of the node.
  public SimEnv env(String node, Consumer<Throwable> fatal) {
    var before = envs.get(node);
    if (before != null) {
      before.kill();
    }
    int incarnation = incarnations.merge(node, 1, Integer::sum);
    var env = new SimEnv(this, node, incarnation, disk(node), fatal);
    envs.put(node, env);
    return env;
  }

  /// Encrypts the files of all nodes that start from here on.
  public Simulation encrypted(EncryptionKeys keys) {
    encryption = keys;
    return this;
  }

  /// Decrypts `stored` if the nodes have encrypted files.
  FileSystem readable(FileSystem stored, SplittableRandom chance) {
    return SimEncryption.over(stored, encryption, chance);
  }

  /// A read-only view of the files of `node` that survive a power failure at this moment, with the
  /// content that the node reads.
  public FileSystem medium(String node) {
    return readable(disk(node).medium(), random("medium/" + node));
  }

  /// The disk of `node`. It survives crashes.
  public SimDisk disk(String node) {
    return disks.computeIfAbsent(node, name -> new SimDisk(name, random("disk/" + name)));
  }

  /// The clocks of the machine that runs `node`.
  public SimClock clock(String node) {
    return clocks.computeIfAbsent(node, _ -> new SimClock(this));
  }

  /// Ends the process of `node` at once. Its writes remain in the page cache.
  public void kill(String node) {
    var env = envs.get(node);
    if (env != null) {
      env.kill();
    }
  }

  /// Simulates a power failure of `node`: the process ends, and a random part of its unsynced data
  /// is lost.
  public void powerCut(String node) {
    kill(node);
    disk(node).crash();
  }

  /// A loop outside all nodes, for networks, fault injection and clients.
  public SimLoop world() {
    return world;
  }

  /// The stream of random numbers called `name`, from its start. Each name should have only one
  /// user.
  public SplittableRandom random(String name) {
    return streams.stream(name);
  }

  /// The virtual time since the start of the simulation.
  public long nanos() {
    return nanos;
  }

  /// The number of events so far.
  public long events() {
    return events;
  }

  /// A hash over the time, loop and kind of all events so far, and over the values of [#note].
  public long trace() {
    return trace;
  }

  /// Records that a path was taken which the runs should cover.
  public void reached(String mark) {
    boolean _ = marks.add(mark);
  }

  /// All marks passed to [#reached].
  public SortedSet<String> marks() {
    return Collections.unmodifiableSortedSet(marks);
  }

  /// Adds a value to the trace that must be equal in repeated runs.
  public void note(long value) {
    trace = RandomStreams.mix(trace ^ value);
  }

  /// The name of the loop that ran the last event. A node's own loop has the name of the node.
  public String lastRan() {
    return lastRan;
  }

  /// Calls `observer` after every event, for example to check invariants.
  public void observe(Runnable observer) {
    observers.add(observer);
  }

  /// The blocking threads that call into the nodes; one object for all nodes.
  public SimThreads threads() {
    if (threads == null) {
      threads = new SimThreads();
      observe(threads::resume);
    }
    return threads;
  }

  /// Called after a thread posted a task to `env`, to wait for the result. Returns at once if the
  /// simulation has no threads.
  void await(SimEnv env, BooleanSupplier done) {
    if (threads != null) {
      threads.await(env, done);
    }
  }

  /// Runs the next event. False if there is none.
  public boolean step() {
    return stepUntil(Long.MAX_VALUE);
  }

  /// Runs all events due within `duration` and advances the time by it.
  public void runFor(Duration duration) {
    runUntil(nanos + duration.toNanos());
  }

  /// Runs all events due up to `untilNanos` and advances the time to it.
  public void runUntil(long untilNanos) {
    while (stepUntil(untilNanos)) {
      // Each step returns whether there was an event.
    }
    moveTo(Math.max(nanos, untilNanos));
  }

  /// Runs until `reached` is true, for at most `limit`. Returns whether it is true.
  public boolean runUntil(BooleanSupplier reached, Duration limit) {
    long end = nanos + limit.toNanos();
    while (!reached.getAsBoolean()) {
      if (!stepUntil(end)) {
        moveTo(end);
        return reached.getAsBoolean();
      }
    }
    return true;
  }

  private boolean stepUntil(long limitNanos) {
    long earliest = Long.MAX_VALUE;
    ready.clear();
    for (var loop : loops) {
      long next = loop.nextNanos();
      if (next < earliest) {
        earliest = next;
        ready.clear();
      }
      if (next == earliest && next != Long.MAX_VALUE) {
        ready.add(loop);
      }
    }
    if (ready.isEmpty() || earliest > limitNanos) {
      return false;
    }
    // A paused loop runs its events late.
    moveTo(Math.max(nanos, earliest));
    Check.that(
        ++eventsOfThisInstant < MAX_EVENTS_OF_AN_INSTANT,
        "time advances after at most 1,000,000 events");
    var loop = ready.get(ready.size() == 1 ? 0 : schedule.nextInt(ready.size()));
    var event = loop.take();
    events++;
    note(event.nanos ^ Long.rotateLeft(loop.number() * 8 + event.kind.code, 40));
    lastRan = loop.name();
    event.run();
    for (var observer : observers) {
      observer.run();
    }
    return true;
  }

  private void moveTo(long to) {
    if (to != nanos) {
      nanos = to;
      eventsOfThisInstant = 0;
    }
  }

  SimLoop newLoop(String name) {
    var loop = new SimLoop(this, name, loopNumbers++);
    loops.add(loop);
    return loop;
  }

  void remove(SimLoop loop) {
    loop.kill();
    loops.remove(loop);
  }

  long nextSequence() {
    return sequence++;
  }

  long derive(String name) {
    return streams.derive(name);
  }

  boolean faultSites() {
    return faults;
  }

  private static void rethrow(Throwable escaped) {
    switch (escaped) {
      case RuntimeException exception -> throw exception;
      case Error error -> throw error;
      default -> throw new IllegalStateException("a task threw a checked exception", escaped);
    }
  }
}
