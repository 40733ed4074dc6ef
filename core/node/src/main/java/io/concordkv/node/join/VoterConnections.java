package io.concordkv.node.join;

import io.concordkv.node.Node;
import io.concordkv.node.api.Reply;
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
  /// connections and accepts no new ones, and an older release reports all members as connected.
  static final Duration PATIENCE = Duration.ofMinutes(2);

  private static final Duration RETRY = Duration.ofMillis(500);

  private final Node node;

  /// The reason why the wait goes on, or empty once it has ended.
  private String problem = "the connections to the other voters are not checked yet";

  /// The start of the wait.
  private long sinceNanos;

  VoterConnections(Node node) {
    this.node = node;
  }

  void start() {
    sinceNanos = node.env().clock().nanos();
    survey();
  }

  /// The reason to wait; empty: none.
  String problem() {
    return problem;
  }

  private void survey() {
    // A stopped node rejects the inspection, which ends the retries.
    node.loop()
        .inspect(
            node::placement,
            Reply.from(placement -> placement.unreachedVoters(this::surveyed), _ -> {}));
  }

  private void surveyed(List<Member> unreached) {
    if (unreached.isEmpty() || node.env().clock().nanos() - sinceNanos >= PATIENCE.toNanos()) {
      problem = "";
    } else {
      problem =
          "no connection to these running voters: "
              + unreached.stream()
                  .map(each -> each.started() ? each.name() : Long.toHexString(each.id()))
                  .collect(Collectors.joining(", "));
      node.env().loop().after(RETRY, this::survey);
    }
  }
}
