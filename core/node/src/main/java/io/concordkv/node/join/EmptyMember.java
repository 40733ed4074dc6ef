package io.concordkv.node.join;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.members.ClusterIds;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A process without data, which waits for its admission or for a founding. Its owner sends
/// [#request] to all [#targets] in rounds, until it has a [#bootstrap]. Not thread-safe.
public final class EmptyMember {
  private static final String NO_CLUSTER =
      "no cluster responds at the URLs of --join. For a new cluster, run `concord cluster init` once";

  static final String RUNBOOK =
      ". If the wait does not end, the cluster may have lost its quorum: see docs/operate/recovery.md#lost-quorum";

  private final JoinCandidate self;
  private final List<String> clientUrls;

  /// The leader's peer URLs, once a member has named them.
  private List<String> leaderUrls = List.of();

  /// The last reason for which a member has not admitted this process, or empty if it has met no
  /// cluster.
  private String obstacle = "";

  /// The identity with which the node starts, or null until it is admitted or founds the cluster.
  private @Nullable Bootstrap bootstrap;

  public EmptyMember(JoinCandidate self, List<String> clientUrls) {
    this.self = self;
    this.clientUrls = clientUrls;
  }

  public JoinMessage request() {
    return new JoinMessage.Admit(self);
  }

  /// The leader comes last, since it knows the reason for a delay.
  public List<String> targets() {
    return Stream.concat(
            self.joinUrls().stream().filter(url -> !leaderUrls.contains(url)), leaderUrls.stream())
        .toList();
  }

  /// Handles a response to [#request].
  ///
  /// @throws ConcordException if the cluster rejects this process
  public void receive(JoinMessage response) {
    if (bootstrap != null) {
      return;
    }
    switch (response) {
      case JoinMessage.Admitted(var cluster, var founder) when cluster.member() == self.id() ->
          start(cluster, founder);
      case JoinMessage.Pending(var reason, var urls) -> {
        obstacle = reason;
        leaderUrls = urls.isEmpty() ? leaderUrls : urls;
      }
      case JoinMessage.Rejected(var reason) ->
          throw new ConcordException(ErrorCode.MEMBER_EXISTS, "cannot join: " + reason);
      default -> {}
    }
  }

  /// Responds to a request of another process.
  public JoinMessage answer(JoinMessage request) {
    if (request instanceof JoinMessage.Found(var founders)
        && bootstrap == null
        && obstacle.isEmpty()
        && founders.stream().anyMatch(each -> each.id() == self.id())) {
      var ids = founders.stream().map(each -> Long.toHexString(each.id()) + ",").toList();
      start(new Bootstrap.Existing(ClusterIds.member(ids, "join"), self.id(), founders), true);
    }
    // Candidates learn only from members, so two of them cannot keep each other waiting.
    return request instanceof JoinMessage.Admit || (bootstrap == null && obstacle.isEmpty())
        ? new JoinMessage.Empty(self)
        : new JoinMessage.Pending(
            self.name() + (bootstrap == null ? " waits for its cluster: " + reason() : " starts"),
            List.of());
  }

  private void start(Bootstrap.Existing cluster, boolean founder) {
    var own = new TreeMap<String, List<String>>();
    own.put(self.name(), self.peerUrls());
    bootstrap = new Bootstrap(self.name(), "", own, clientUrls, founder, cluster, false);
  }

  /// The identity of the member; null while it has to wait.
  public @Nullable Bootstrap bootstrap() {
    return bootstrap;
  }

  /// The reason for the wait. It always names the runbook, since the cluster may have lost its
  /// quorum after its last response.
  public String reason() {
    return (obstacle.isEmpty() ? NO_CLUSTER : obstacle) + RUNBOOK;
  }
}
