package io.concordkv.node.health;

import io.concordkv.base.wrapper.Lifetime;
import io.concordkv.node.api.KnownLeader;
import io.concordkv.node.api.MemberCondition;
import io.concordkv.node.api.MemberCondition.Kind;
import io.concordkv.node.requests.ShardComponent;
import io.concordkv.node.requests.ShardContext;
import io.concordkv.replica.ReplicaProgress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The conditions of one replica, with those of its node. On the loop.
public final class ShardConditions implements ShardComponent {
  private final long shard;
  private final ReplicaProgress progress;
  private final DiskWatch disk;
  private final List<Consumer<Boolean>> observers = new ArrayList<>(0);

  /// Returns the condition of the disk space, or null if there is enough.
  private final Supplier<@Nullable MemberCondition> space;

  /// The last known leader and term.
  private KnownLeader leadership = KnownLeader.UNKNOWN;

  /// Whether this replica leads, or follows a leader without a stall, as last reported.
  private boolean follows;

  public ShardConditions(
      ShardContext context, DiskWatch disk, Supplier<@Nullable MemberCondition> space) {
    this.space = space;
    shard = context.group();
    progress = context.replica().progress();
    this.disk = disk;
  }

  /// At most one stall or loss, and then at most one condition of the disk space.
  public List<MemberCondition> list() {
    return Stream.of(stall(), space.get()).filter(Objects::nonNull).toList();
  }

  /// The condition that stops all writes here, or null if there is none.
  public @Nullable MemberCondition stall() {
    var own = ownStall();
    if (own != null || leadership.leader() == 0 || !isLong(progress.commitWait())) {
      return own;
    }
    return new MemberCondition(
        Kind.COMMIT_STALLED,
        "no quorum has stored the entries of shard %d for %d s"
            .formatted(shard, progress.commitWait().toSeconds()));
  }

  private @Nullable MemberCondition ownStall() {
    var ofDisk = disk.condition();
    if (ofDisk != null || !isLong(progress.applyWait())) {
      return ofDisk;
    }
    return new MemberCondition(
        Kind.APPLY_STALLED,
        "the member has applied no entry of shard %d for %d s"
            .formatted(shard, progress.applyWait().toSeconds()));
  }

  private boolean isLong(Duration wait) {
    return wait.compareTo(disk.stallLimit()) >= 0;
  }

  /// Reports whether this replica leads or follows a leader, now and at each change. A stalled
  /// follower does not: its watches would stay silent while the others go on.
  public void observeFollowing(Consumer<Boolean> observer) {
    observers.add(observer);
    observer.accept(follows);
  }

  /// Reports whether this replica leads, or follows a leader without a stall: now and at each
  /// change, until `owner` ends.
  public void observeFollowing(Lifetime owner, Consumer<Boolean> observer) {
    owner.register(observers, observer);
    observer.accept(follows);
  }

  @Override
  public void lead(KnownLeader now) {
    leadership = now;
    sweep();
  }

  @Override
  public void sweep() {
    boolean now = leadership.here() || (leadership.leader() != 0 && ownStall() == null);
    if (now != follows) {
      follows = now;
      observers.forEach(observer -> observer.accept(now));
    }
  }
}
