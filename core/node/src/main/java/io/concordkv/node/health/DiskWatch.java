package io.concordkv.node.health;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Workers.Lane;
import io.concordkv.base.wrapper.ExpectedFiles;
import io.concordkv.node.api.MemberCondition;
import io.concordkv.node.api.MemberCondition.Kind;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.protocol.NodeComponent;
import io.concordkv.replica.ReplicaHost;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// Watches the disk and the files of a node. On the loop.
///
/// Once a second, a worker looks for the files that a restart needs. If one is deleted or replaced,
/// the log halts: the member acknowledges nothing more, and transfers its leaderships. It keeps
/// running, since its process may have the only copy of the data.
public final class DiskWatch implements NodeComponent {
  private static final Duration CHECK_PERIOD = Duration.ofSeconds(1);

  /// The check shares its threads with reads, so it may be late on a healthy disk.
  private static final Duration CHECK_LIMIT = Duration.ofSeconds(10);

  private static final Duration LEAST_STALL = Duration.ofSeconds(3);
  private static final int STALL_TIMEOUTS = 3;

  private final WatchedEnv env;
  private final ReplicaHost host;
  private final Duration stallLimit;
  private final String logDirectory;

  /// The condition of a lost file, or null. It never ends.
  private @Nullable MemberCondition loss;

  /// The start of the last check of the files.
  private long checkNanos;

  /// Whether that check is running.
  private boolean checking;

  public DiskWatch(WatchedEnv env, NodeConfig config, ReplicaHost host) {
    this.env = env;
    this.host = host;
    var timeouts = config.electionTimeout().multipliedBy(STALL_TIMEOUTS);
    stallLimit = timeouts.compareTo(LEAST_STALL) > 0 ? timeouts : LEAST_STALL;
    logDirectory = env.files().describe("wal");
    checkNanos = env.clock().nanos();
  }

  /// A wait of this length is a stall.
  Duration stallLimit() {
    return stallLimit;
  }

  @Override
  public void sweep() {
    long now = env.clock().nanos();
    if (checking || loss != null || now - checkNanos < CHECK_PERIOD.toNanos()) {
      return;
    }
    checking = true;
    checkNanos = now;
    host.log().verify(path -> lose(path, "overwritten"));
    env.workers()
        .run(
            Lane.READ,
            env.workers()::findLoss,
            env.loop(),
            found -> {
              checking = false;
              found.ifPresent(this::lose);
            });
  }

  /// Checks the files at once. Blocks.
  public boolean hasLostFiles() {
    env.workers().findLoss().ifPresent(this::lose);
    return loss != null;
  }

  private void lose(ExpectedFiles.Loss file) {
    lose(file.path(), file.how());
  }

  private void lose(String path, String how) {
    if (loss == null) {
      var directory = logDirectory.substring(0, logDirectory.length() - "wal".length());
      var text = "the file %s%s was %s while the member ran".formatted(directory, path, how);
      loss = new MemberCondition(Kind.FILES_LOST, text);
      host.halt();
    }
  }

  /// The error for writes, or null if this member accepts them.
  public @Nullable ConcordException refusal() {
    var code = ErrorCode.FILES_LOST;
    return loss == null ? null : new ConcordException(code, code.message() + ": " + loss.text());
  }

  /// Null if the disk works.
  @Nullable MemberCondition condition() {
    if (loss != null) {
      return loss;
    }
    var write = Duration.ofNanos(host.log().writeNanos());
    if (write.compareTo(stallLimit) >= 0) {
      return stalled("has not completed a write of the log", write);
    }
    var check = Duration.ofNanos(checking ? env.clock().nanos() - checkNanos : 0);
    return check.compareTo(CHECK_LIMIT) >= 0 ? stalled("has not responded", check) : null;
  }

  private MemberCondition stalled(String what, Duration time) {
    return new MemberCondition(
        Kind.DISK_STALLED,
        "the disk with %s %s for %d s".formatted(logDirectory, what, time.toSeconds()));
  }
}
