package io.concordkv.node.health;

import io.concordkv.backup.repository.ClockDoubts;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.Workers;
import io.concordkv.base.wrapper.SteadyClock;
import io.concordkv.node.api.MemberCondition;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.node.protocol.NodeComponent;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Transport;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.LongStream;

/// Checks the wall clock of a member, and provides the time for retention. On the loop. Internal.
///
/// It compares the wall clock with three references: the monotonic clock, the last run of this
/// member, and the other members. Retention uses a time that has passed by all of them. Until
/// [#start], only the monotonic clock counts.
public final class ClockWatch implements NodeComponent {
  private static final long SKEW_MILLIS = ClockDoubts.SKEW_MILLIS;
  private static final long LOOK_NANOS = Duration.ofSeconds(1).toNanos();
  private static final long STORE_NANOS = Duration.ofMinutes(1).toNanos();

  /// A shorter downtime is not reported. A member without a record of its clock waits this long.
  private static final Duration USUAL_DOWNTIME = Duration.ofHours(1);

  private final Env env;
  private final Supplier<List<Long>> peerIds;
  private final BooleanSupplier hasRetention;
  private final PeerClocks peers;

  /// The clock for retention. The start replaces it by one that continues the stored state.
  private SteadyClock steady;

  /// Gets a line for each wrong clock.
  private Consumer<String> warnings = _ -> {};

  /// The part of the current step that lies before the start of this process.
  private long downtimeMillis;

  /// The time of the next look at the wall clock.
  private long lookNanos;

  /// The time at which the state is stored next.
  private long storeNanos;

  /// Whether [#start] has run.
  private boolean started;

  /// Whether a worker is storing the state.
  private boolean storing;

  /// Whether the last attempt to store it has failed, so that the log has one line.
  private boolean storeFailed;

  /// @param hasRetention whether the cluster has backup schedules or series
  public ClockWatch(
      Env env, Transport transport, Supplier<List<Long>> peerIds, BooleanSupplier hasRetention) {
    this.env = env;
    this.peerIds = peerIds;
    this.hasRetention = hasRetention;
    peers = new PeerClocks(env.clock(), transport);
    steady = new SteadyClock(env.clock());
    lookNanos = env.clock().nanos();
    storeNanos = lookNanos;
  }

  /// Continues the clock of the last run, and starts to ask the other members. Blocks.
  public void start(Consumer<String> warnings) {
    this.warnings = warnings;
    started = true;
    steady =
        ClockFile.read(env.files())
            .map(state -> new SteadyClock(env.clock(), state))
            .orElseGet(() -> SteadyClock.unknownFor(env.clock(), USUAL_DOWNTIME));
    downtimeMillis = Math.max(0, steady.stepMillis());
  }

  /// Replaces a missing record of the last run by a time that the cluster has stored.
  /// `storedMillis` is 0 if the cluster has none.
  public void continueFrom(long storedMillis) {
    // A recent time confirms nothing, since the current clock may have written it.
    if (!steady.isKnown()
        && storedMillis > 0
        && wallMillis() - storedMillis > USUAL_DOWNTIME.toMillis()) {
      steady = new SteadyClock(env.clock(), new SteadyClock.State(storedMillis, 0, 0));
      downtimeMillis = steady.stepMillis();
    }
  }

  /// Call it once after [#start], when the member has the current state of the cluster.
  public void ready() {
    if (!hasRetention.getAsBoolean()) {
      trustWallClock();
    } else if (!steady.isKnown()) {
      warnings.accept(
          "this member has no record of its clock, so it deletes no expired backups or points for an hour, unless other members confirm the time");
    }
  }

  private void trustWallClock() {
    steady = new SteadyClock(env.clock());
    downtimeMillis = 0;
  }

  @Override
  public void sweep() {
    long now = env.clock().nanos();
    if (now - lookNanos < 0) {
      return;
    }
    lookNanos = now + LOOK_NANOS;
    long step = steady.stepMillis();
    downtimeMillis = Math.clamp(step, 0, downtimeMillis);
    if (!started) {
      return;
    }
    peers.sweep(peerIds.get());
    if (Math.abs(step) > SKEW_MILLIS) {
      followPeers();
    }
    if (!storing && now - storeNanos >= 0 && hasRetention.getAsBoolean()) {
      storing = true;
      storeNanos = now + STORE_NANOS;
      var state = steady.state();
      env.workers()
          .run(
              Workers.Lane.BACKGROUND,
              () -> ClockFile.write(env.files(), state),
              env.loop(),
              this::stored);
    }
  }

  private void stored(Optional<String> failure) {
    if (failure.isPresent() && !storeFailed) {
      warnings.accept(
          "this member cannot record its clock, so a restart may delay the retention of backups and series: "
              + failure.get());
    }
    storeFailed = failure.isPresent();
    storing = false;
  }

  /// Accepts a step at once if this member and the steady clocks of others form a majority for it.
  private void followPeers() {
    long wall = wallMillis();
    long agreeing =
        peers.now().stream()
            .filter(each -> Math.abs(each.steadyMillis() - wall) <= SKEW_MILLIS)
            .count();
    if (agreeing > 0 && 2 * agreeing >= peerIds.get().size()) {
      steady = new SteadyClock(env.clock(), new SteadyClock.State(wall, 0, 0));
      downtimeMillis = 0;
    }
  }

  @Override
  public List<FrameKind> frameKinds() {
    return List.of(FrameKind.CLOCK);
  }

  @Override
  public void receive(long from, Frame frame) {
    if (started) {
      peers.receive(from, frame, steady.state().millis());
    }
  }

  /// A time that has certainly passed, in milliseconds since 1970, or 0 if retention must wait.
  public long retentionMillis() {
    long own = steady.retentionMillis();
    long common = Math.min(own, medianMillis(own));
    return own - common > SteadyClock.MAX_LAG_MILLIS ? 0 : common;
  }

  /// The latest of the wall clock, the steady time and the members' median, for decisions that a
  /// clock that is behind would make unsafe. Differences within the usual skew are ignored.
  public long latestMillis() {
    long wall = wallMillis();
    long latest = Math.max(steady.state().millis(), medianMillis(wall));
    return latest - wall > SKEW_MILLIS ? latest : wall;
  }

  /// The lower median of `ownMillis` and the wall clocks of the other members.
  private long medianMillis(long ownMillis) {
    var all =
        LongStream.concat(
                LongStream.of(ownMillis),
                peers.now().stream().mapToLong(PeerClocks.Reading::wallMillis))
            .sorted()
            .toArray();
    return all[(all.length - 1) / 2];
  }

  /// The lead of the wall clock over the other members or over the steady time, whichever is
  /// larger.
  public long skewMillis() {
    long lead = leadMillis();
    long step = unexplainedStepMillis();
    return Math.abs(lead) > Math.abs(step) ? lead : step;
  }

  private long leadMillis() {
    long wall = wallMillis();
    return wall - medianMillis(wall);
  }

  private long unexplainedStepMillis() {
    long step = steady.stepMillis();
    return steady.isKnown() && downtimeMillis > USUAL_DOWNTIME.toMillis()
        ? step
        : step - Math.clamp(step, 0, downtimeMillis);
  }

  /// Empty while the wall clock is plausible.
  public Optional<MemberCondition> condition() {
    long lead = leadMillis();
    long step = unexplainedStepMillis();
    String text;
    if (!started) {
      return Optional.empty();
    } else if (Math.abs(lead) > SKEW_MILLIS) {
      text =
          "the clock is %s %s the other members"
              .formatted(shown(lead), lead > 0 ? "ahead of" : "behind");
    } else if (Math.abs(step) <= SKEW_MILLIS) {
      return Optional.empty();
    } else if (Math.abs(step - downtimeMillis) <= SKEW_MILLIS) {
      text =
          "the clock is %s ahead of the last run, through downtime or a wrong time"
              .formatted(shown(step));
    } else {
      text = "the clock has jumped %s by %s".formatted(step > 0 ? "forward" : "back", shown(step));
    }
    return Optional.of(
        new MemberCondition(
            MemberCondition.Kind.CLOCK_SKEW,
            text + ", so the retention of backups and series does not follow it"));
  }

  private static String shown(long millis) {
    return Duration.ofSeconds(Math.round(Math.abs(millis) / 1000.0))
        .toString()
        .substring("PT".length())
        .toLowerCase(Locale.ROOT);
  }

  private long wallMillis() {
    return env.clock().wall().toEpochMilli();
  }
}
