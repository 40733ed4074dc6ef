package io.concordkv.node.members;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.node.api.Reply;
import io.concordkv.node.command.FinalizeUpgrade;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.node.protocol.FormatReleases;
import io.concordkv.node.protocol.NodeComponent;
import io.concordkv.node.requests.PendingWrites;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.node.table.Member;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// Reports the state of an upgrade, and finalizes it. On the loop.
///
/// Until the finalization, [FeatureLevels] keeps the data readable for the previous release. The
/// leader finalizes as soon as all members run this release, unless one of them holds the upgrade.
/// The founders of a new cluster hold nothing, so it needs no operator.
public final class ClusterUpgrade implements NodeComponent {
  /// Time limit for the answers of the members.
  private static final Duration PATIENCE = Duration.ofSeconds(3);

  private static final Duration POLL = Duration.ofMillis(100);
  private static final Duration RETRY = Duration.ofSeconds(1);

  private final Env env;
  private final FeatureLevels levels;
  private final ShardStateMachine shard;
  private final PendingWrites writes;
  private final BooleanSupplier leads;
  private boolean busy;
  private long dueNanos;
  private boolean closed;

  /// The release of a member.
  ///
  /// @param name the id in hexadecimal digits, if the member has never run
  /// @param level the newest one that it knows; 0: it does not answer
  /// @param format the newest one that it knows; 0: it does not answer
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
  }

  /// As [FeatureLevels#isFinalized].
  public boolean isFinalized(ClusterFeature feature) {
    return levels.isFinalized(feature);
  }

  /// The format to which the cluster can roll back; 0: none.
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
            submit(() -> reply.done(true), reply::failed);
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
                        : " runs " + FormatReleases.describe(each.format)))
            .collect(Collectors.joining(", ", reason, "")));
  }

  private void survey(long startNanos, Consumer<Status> then, Consumer<ConcordException> failed) {
    if (closed) {
      failed.accept(new ConcordException(ErrorCode.STOPPED));
      return;
    }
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
    var name = member.started() ? member.name() : Long.toHexString(member.id());
    var told = levels.toldSince(member.id(), sinceNanos);
    return told == null
        ? new MemberRelease(member.id(), name, 0, 0, false)
        : new MemberRelease(member.id(), name, told.level(), told.format(), told.holds());
  }

  /// Tries the automatic finalization, if this member leads.
  @Override
  public void sweep() {
    var clock = env.clock();
    // Members publish themselves first, because only one configuration entry is in progress.
    if (!busy
        && !isFinalized(ClusterFeature.NEWEST)
        && clock.nanos() - dueNanos >= 0
        && leads.getAsBoolean()
        && !shard.members().isEmpty()
        && shard.members().stream().allMatch(Member::started)) {
      busy = true;
      Runnable ended =
          () -> {
            busy = false;
            dueNanos = clock.nanos() + RETRY.toNanos();
          };
      levels.await(ClusterFeature.NEWEST, () -> submit(ended, _ -> ended.run()), _ -> ended.run());
    }
  }

  private void submit(Runnable settled, Consumer<ConcordException> failed) {
    writes.submit(new FinalizeUpgrade(ClusterFeature.NEWEST), settled, failed);
  }

  /// Ends the open questions, because this node stops.
  @Override
  public void stop() {
    closed = true;
  }
}
