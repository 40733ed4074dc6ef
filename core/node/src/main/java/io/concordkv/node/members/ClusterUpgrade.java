package io.concordkv.node.members;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.node.api.Reply;
import io.concordkv.node.command.FinalizeUpgrade;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.node.protocol.NodeComponent;
import io.concordkv.node.requests.PendingWrites;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.node.table.Member;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Reports the state of an upgrade, and finalizes it. On the loop.
///
/// Until the finalization, [FeatureLevels] keeps the data readable for the previous release. The
/// leader finalizes as soon as all members run this release, unless one of them holds the upgrade.
///
/// A new cluster needs no operator: its founders hold nothing, and its leader stores the level
/// without the founders that are down.
public final class ClusterUpgrade implements NodeComponent {
  /// Time limit for the responses of the members.
  private static final Duration PATIENCE = Duration.ofSeconds(3);

  private static final Duration POLL = Duration.ofMillis(100);
  private static final Duration RETRY = Duration.ofSeconds(1);

  /// Time for which the leader of a new cluster waits for silent founders.
  private static final Duration FOUNDER_PATIENCE = Duration.ofSeconds(1);

  private final Env env;
  private final FeatureLevels levels;
  private final ShardStateMachine shard;
  private final PendingWrites writes;
  private final BooleanSupplier leads;

  /// Whether an automatic finalization is running.
  private boolean busy;

  /// The earliest time of the next attempt.
  private long dueNanos;

  /// The last time at which this member did not lead.
  private long followedNanos;

  /// Null until the server observes the warnings.
  private @Nullable Consumer<String> warnings;

  /// The members for whose old release a warning was logged.
  private final Set<Long> reportedMembers = new TreeSet<>();

  /// Whether the check for a hold below the floor is running, or has led to its warning.
  private boolean holdChecked;

  private boolean closed;

  /// The release of a member.
  ///
  /// @param name the id in hexadecimal digits, if the member has never run
  /// @param level the newest level that the member knows, or 0 if it does not respond
  /// @param format the newest format that the member knows, or 0 if it does not respond
  /// @param holds whether it prevents an automatic finalization
  public record MemberRelease(long id, String name, int level, int format, boolean holds) {}

  /// @param baseline the newest feature that the cluster may use without a further finalization
  /// @param founding whether the cluster is new, and waits for its founders
  /// @param members in order of name
  public record Status(ClusterFeature baseline, boolean founding, List<MemberRelease> members) {
    public Status {
      members = List.copyOf(members);
    }

    /// Whether no member knows more than the cluster may use.
    public boolean isFinalized() {
      return baseline.level() >= newestLevel();
    }

    /// The members that are silent, or run an older release than another one.
    public List<MemberRelease> behind() {
      return members.stream().filter(member -> member.level < newestLevel()).toList();
    }

    private int newestLevel() {
      return members.stream()
          .mapToInt(MemberRelease::level)
          .reduce(ClusterFeature.NEWEST.level(), Math::max);
    }
  }

  /// @param shard the default shard, to which `writes` belongs
  /// @param leads whether this member leads it, and has applied the entries of earlier terms
  public ClusterUpgrade(
      Env env,
      FeatureLevels levels,
      ShardStateMachine shard,
      PendingWrites writes,
      BooleanSupplier leads) {
    this.leads = leads;
    this.env = env;
    this.levels = levels;
    this.shard = shard;
    this.writes = writes;
    dueNanos = env.clock().nanos();
    followedNanos = dueNanos;
  }

  /// Whether the cluster has finalized an upgrade to a release with `feature`. A true result stays
  /// valid.
  public boolean isFinalized(ClusterFeature feature) {
    return levels.isFinalized(feature);
  }

  /// The format of the data before an unfinalized upgrade, or 0 if there is no such upgrade.
  public int rollbackFormat() {
    return levels.isFounding() || isFinalized(ClusterFeature.NEWEST)
        ? 0
        : shard.tables().baseline().format();
  }

  /// Asks all members for their releases. It needs no quorum.
  public void status(Reply<Status> reply) {
    survey(env.clock().nanos(), reply::done, reply::failed);
  }

  /// Finalizes the upgrade, although members hold it. Replies false if it was already finalized.
  /// Fails with [ErrorCode#MEMBERS_TOO_OLD], and names the members that are older or silent.
  public void finalizeNow(Reply<Boolean> reply) {
    survey(
        env.clock().nanos(),
        status -> {
          if (status.isFinalized()) {
            reply.done(false);
          } else if (status.behind().isEmpty()) {
            writes.submit(
                new FinalizeUpgrade(ClusterFeature.NEWEST), () -> reply.done(true), reply::failed);
          } else {
            reply.failed(refusal(status.behind()));
          }
        },
        reply::failed);
  }

  private static ConcordException refusal(List<MemberRelease> behind) {
    // A client gets the details only if they follow the text of the code.
    var reason = ErrorCode.MEMBERS_TOO_OLD.message() + ": nothing was finalized, because ";
    return new ConcordException(
        ErrorCode.MEMBERS_TOO_OLD,
        behind.stream()
            .map(each ->
                each.name
                    + (each.level == 0
                        ? " does not respond"
                        : " runs " + ClusterFeature.describeFormat(each.format)))
            .collect(Collectors.joining(", ", reason, "")));
  }

  private void survey(long startNanos, Consumer<Status> then, Consumer<ConcordException> failed) {
    if (closed) {
      failed.accept(new ConcordException(ErrorCode.STOPPED));
      return;
    }
    levels.askSince(startNanos);
    var members =
        shard.members().stream()
            .map(member -> release(member, startNanos))
            .sorted(Comparator.comparing(MemberRelease::name))
            .toList();
    // A member that joins knows no members until it has the log.
    if (!members.isEmpty() && members.stream().allMatch(member -> member.level > 0)) {
      then.accept(new Status(shard.tables().baseline(), levels.isFounding(), members));
    } else if (env.clock().nanos() - startNanos < PATIENCE.toNanos()) {
      env.loop().after(POLL, () -> survey(startNanos, then, failed));
    } else if (members.isEmpty()) {
      failed.accept(new ConcordException(ErrorCode.NO_LEADER));
    } else {
      then.accept(new Status(shard.tables().baseline(), levels.isFounding(), members));
    }
  }

  private MemberRelease release(Member member, long sinceNanos) {
    var name = FeatureLevels.name(member);
    var told = levels.toldSince(member.id(), sinceNanos);
    return told == null
        ? new MemberRelease(member.id(), name, 0, 0, false)
        : new MemberRelease(member.id(), name, told.level(), told.format(), told.holds());
  }

  /// Reports to `observer` the members below the floor, and a hold that keeps clients from writing.
  /// Any thread may call it.
  public void observeWarnings(Consumer<String> observer) {
    env.loop().post(() -> warnings = observer);
  }

  /// Tries the automatic finalization, if this member leads.
  @Override
  public void sweep() {
    if (isFinalized(ClusterFeature.NEWEST) || shard.members().isEmpty()) {
      return;
    }
    if (warnings != null) {
      warnOfOldMembers(warnings);
      warnOfHold(warnings);
    }
    var clock = env.clock();
    if (!leads.getAsBoolean()) {
      followedNanos = clock.nanos();
      return;
    }
    var level = busy || clock.nanos() - dueNanos < 0 ? null : automaticLevel();
    if (level != null) {
      busy = true;
      Runnable ended =
          () -> {
            busy = false;
            dueNanos = clock.nanos() + RETRY.toNanos();
          };
      writes.submitAsLeader(new FinalizeUpgrade(level), ended, _ -> ended.run());
    }
  }

  /// Returns the level that the cluster may store without an operator, or null.
  private @Nullable ClusterFeature automaticLevel() {
    int least = ClusterFeature.NEWEST.level();
    // Members publish themselves first, because only one configuration entry is in progress.
    boolean complete = true;
    for (var member : shard.members()) {
      var told = levels.told(member);
      complete &= told != null && member.started();
      least = told == null ? least : Math.min(least, told.level());
    }
    boolean founding = levels.isFounding();
    boolean waited = founding && env.clock().nanos() - followedNanos >= FOUNDER_PATIENCE.toNanos();
    // Founders with different releases start at the older one, like a cluster during an upgrade.
    var needed = founding ? ClusterFeature.OLDEST_PEER : ClusterFeature.NEWEST;
    return (complete || waited) && least >= needed.level() && !levels.isHeld()
        ? ClusterFeature.upTo(least)
        : null;
  }

  private void warnOfOldMembers(Consumer<String> log) {
    var floor = ClusterFeature.OLDEST_PEER;
    for (var member : shard.members()) {
      var told = levels.told(member);
      if (told != null && told.level() < floor.level() && reportedMembers.add(member.id())) {
        log.accept(
            ("member %s is refused, because it runs %s, and a rolling upgrade starts from release %s. "
                    + "Upgrade all members to that release and finalize first, or restart all of them with this one")
                .formatted(
                    FeatureLevels.name(member),
                    ClusterFeature.describeFormat(told.format()),
                    floor.release()));
      }
    }
  }

  /// The gate decides, because the finalization may still be in the log.
  private void warnOfHold(Consumer<String> log) {
    if (holdChecked || isFinalized(ClusterFeature.OLDEST_PEER) || !levels.isHeld()) {
      return;
    }
    holdChecked = true;
    levels.await(
        ClusterFeature.OLDEST_PEER,
        () -> {},
        why -> {
          holdChecked = why.code() == ErrorCode.UPGRADE_NOT_FINALIZED;
          if (holdChecked) {
            log.accept(
                "the data is from before release %s, so writes with idempotency keys fail until the upgrade is finalized: run `concord upgrade finalize`"
                    .formatted(ClusterFeature.OLDEST_PEER.release()));
          }
        });
  }

  /// Ends the open questions, because this node stops.
  @Override
  public void stop() {
    closed = true;
  }
}
