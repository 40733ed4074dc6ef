package io.concordkv.node.join;

import io.concordkv.base.env.Env;
import io.concordkv.node.api.Reply;
import io.concordkv.node.control.ClusterPlacement;
import io.concordkv.node.requests.NodeLoop;
import io.concordkv.node.table.Member;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;

/// Waits, once after a start, until this node is connected to all running voters. On the loop.
///
/// Two members that restart at new addresses may both get stale DNS records of each other. They
/// follow the third member, but have no quorum if it stops, too.
final class VoterConnections {
  /// Longer than the usual DNS caches. There must be a limit, because a frozen process keeps its
  /// connections and accepts no new ones.
  static final Duration PATIENCE = Duration.ofMinutes(2);

  private static final Duration RETRY = Duration.ofMillis(500);

  private final Env env;
  private final NodeLoop loop;
  private final ClusterPlacement placement;

  /// The reason why the wait goes on, or empty once it has ended.
  private String problem = "the connections to the other voters are not checked yet";

  /// The start of the wait.
  private long sinceNanos;

  VoterConnections(Env env, NodeLoop loop, ClusterPlacement placement) {
    this.env = env;
    this.loop = loop;
    this.placement = placement;
  }

  void start() {
    sinceNanos = env.clock().nanos();
    survey();
  }

  /// The reason to wait, or empty if the wait has ended.
  String problem() {
    return problem;
  }

  private void survey() {
    // A stopped node rejects the inspection, which ends the retries.
    loop.inspect(
        () -> placement, Reply.from(_ -> placement.unreachedVoters(this::surveyed), _ -> {}));
  }

  private void surveyed(List<Member> unreached) {
    if (unreached.isEmpty() || env.clock().nanos() - sinceNanos >= PATIENCE.toNanos()) {
      problem = "";
    } else {
      problem =
          "no connection to these running voters: "
              + unreached.stream()
                  .map(each -> each.started() ? each.name() : Long.toHexString(each.id()))
                  .collect(Collectors.joining(", "));
      env.loop().after(RETRY, this::survey);
    }
  }
}
