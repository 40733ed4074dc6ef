package io.concordkv.node.maintenance;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.Env;
import io.concordkv.node.api.BackgroundLimits;
import io.concordkv.node.requests.ShardComponent;
import io.concordkv.replica.Replica;
import io.concordkv.replica.SharedLog;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.wal.WalDamage;
import io.concordkv.storage.wal.WalTail;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Detects damaged data, reports it and repairs it from a peer.
///
/// - Damaged table: the state is rebuilt from a peer. Until then, reads of the damaged part fail.
///   Without a peer the node stops.
/// - Damaged log segment: the state contains its entries, so the state is made durable and the log
///   trimmed beyond the segment. If the node stops earlier, the next start asks the peers.
public final class CorruptionRepair implements ShardComponent {
  private final DamageAlarms alarms = new DamageAlarms();
  private final SharedLog log;
  private final Replica replica;
  private final Engine engine;
  private final Scrubber scrubber;
  private final StateScans scans;
  private final List<Runnable> whenStatePresent = new ArrayList<>();
  private final BooleanSupplier hasLostFiles;

  /// The replica's number of reverts that is reported.
  private int reverts;

  private boolean stopped;

  /// @param checksLog whether this shard checks the log, which all shards of the node share
  /// @param discarded the reason why the state was discarded at the start; null if it was not
  /// @param hasLostFiles the check for deleted files. It runs only if the node would otherwise stop
  public CorruptionRepair(
      Env env,
      BackgroundLimits background,
      SharedLog log,
      Replica replica,
      Engine engine,
      boolean checksLog,
      @Nullable String discarded,
      BooleanSupplier hasLostFiles) {
    this.hasLostFiles = hasLostFiles;
    this.log = log;
    this.replica = replica;
    this.engine = engine;
    scans = new StateScans(env, this::readFailed);
    scrubber =
        new Scrubber(env, background, log, engine, checksLog, this::readFailed, this::logDamaged);
    if (replica.lacksState()) {
      alarms.raise(DamageAlarms.Part.STATE, discarded == null ? "the state is missing" : discarded);
    }
    for (var damage : checksLog ? log.damages() : List.<WalDamage>of()) {
      alarms.note("damaged=LOG found=start problem=\"" + damage.error().getMessage() + "\"");
      log.trimDamaged(damage);
    }
    scrubber.start();
  }

  public void observe(Consumer<String> observer) {
    if (log.tail() == WalTail.LOST) {
      observer.accept(
          "damaged=LOG found=start problem=\"the end of the log or its file acked is damaged, so"
              + " acknowledged entries may be missing. The member gets them from the leader, and does"
              + " not vote until then\"");
    }
    alarms.observe(observer);
  }

  public List<String> problems() {
    return alarms.active();
  }

  /// Reports a line to the observers of damage.
  public void note(String line) {
    alarms.note(line);
  }

  /// Reads that report damage here.
  public StateScans scans() {
    return scans;
  }

  /// A part of the state cannot be read.
  public void stateDamaged(CorruptionError damage) {
    if (!renew(damage)) {
      throw damage;
    }
  }

  /// Returns false if no peer can replace the state.
  private boolean renew(CorruptionError damage) {
    // A late read of a removed replica finds its files deleted.
    if (stopped || replica.renewing()) {
      return true;
    }
    if (!replica.renewState()) {
      return false;
    }
    alarms.raise(DamageAlarms.Part.STATE, String.valueOf(damage.getMessage()));
    return true;
  }

  /// Handles damage that a read has found, which has changed nothing. A member that has lost files
  /// continues, since its process may have the only copy of the other data.
  public void readFailed(CorruptionError damage) {
    if (!log.isHalted() && !renew(damage) && !hasLostFiles.getAsBoolean()) {
      throw damage;
    }
  }

  private void logDamaged(WalDamage damage) {
    boolean old = log.damages().stream().anyMatch(known -> known.from() == damage.from());
    if (log.holds(damage) && !old) {
      alarms.raise(DamageAlarms.Part.LOG, String.valueOf(damage.error().getMessage()));
      log.trimDamaged(damage);
    }
  }

  /// Runs `task` once there is a state.
  public void whenStatePresent(Runnable task) {
    whenStatePresent.add(task);
    tellWhole();
  }

  private void tellWhole() {
    if (!whenStatePresent.isEmpty() && !replica.lacksState()) {
      var whole = List.copyOf(whenStatePresent);
      whenStatePresent.clear();
      whole.forEach(Runnable::run);
    }
  }

  @Override
  public void sweep() {
    tellWhole();
    if (reverts != replica.reverts()) {
      reverts = replica.reverts();
      alarms.note(
          "damaged=LOG found=leader problem=\"the data directory is older than what this member has"
              + " acknowledged, as after the revert of a disk. The member gets the entries again, and does"
              + " not vote until then\"");
    }
    var damage = engine.damage();
    if (damage != null) {
      readFailed(damage);
    }
    if (alarms.raised(DamageAlarms.Part.STATE) && !replica.renewing()) {
      alarms.settle(DamageAlarms.Part.STATE, "the state was rebuilt from a peer's");
    }
    if (alarms.raised(DamageAlarms.Part.LOG) && !log.trimmingDamage()) {
      alarms.settle(DamageAlarms.Part.LOG, "the state contains its entries, and it was trimmed");
    }
  }

  @Override
  public void stop() {
    stopped = true;
    scrubber.close();
  }
}
