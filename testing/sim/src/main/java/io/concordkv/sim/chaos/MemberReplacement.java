package io.concordkv.sim.chaos;

import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Replacement of cluster members, one at a time. The old member is removed, and its node returns
/// with empty storage and a new id. It joins as a learner that is promoted later, or directly as a
/// voter. Each step reads the state of the change from the cluster. So the result of the previous
/// step may be unknown.
final class MemberReplacement {
  private static final Duration PATIENCE = Duration.ofMillis(500);

  private final RealCluster cluster;
  private final Consumer<String> note;

  /// Client for the other nodes. The new member may be a learner, which does not respond to these
  /// requests.
  private @Nullable ConcordClient client;

  private int place;
  private boolean learner;
  private long leaving;

  MemberReplacement(RealCluster cluster, Consumer<String> note) {
    this.cluster = cluster;
    this.note = note;
  }

  /// Begins the replacement of the member on node `successor`. Returns false if another replacement
  /// is in progress.
  boolean begin(int successor, boolean asLearner) {
    if (client != null) {
      return false;
    }
    place = successor;
    client = cluster.clientWithout(PATIENCE, place);
    learner = asLearner;
    leaving = cluster.id(place);
    cluster.hold(place);
    return true;
  }

  /// Tries the next step of the replacement. Returns true if no replacement is in progress.
  boolean advance() {
    if (client == null) {
      return true;
    }
    try {
      if (step(client)) {
        cluster.release(place);
        client.close();
        client = null;
      }
    } catch (ClientException notNow) {
      // The next step reads the result from the cluster.
    }
    return client == null;
  }

  private boolean step(ConcordClient client) {
    var node = cluster.node(place);
    var url = cluster.peerUrl(place);
    var members = client.cluster().members(true).getMembersList();
    var holder =
        members.stream().filter(member -> member.getPeerURLsList().contains(url)).findFirst();
    if (holder.isEmpty()) {
      node.kill();
      node.forget();
      var _ = client.cluster().add(List.of(url), learner);
      note.accept(learner ? "add-learner" : "add-voter");
      return false;
    }
    var member = holder.get();
    if (member.getID() == leaving) {
      var _ = client.cluster().remove(leaving);
      note.accept(node.alive() ? "remove" : "remove-dead");
      return false;
    }
    if (!node.alive()) {
      cluster.join(place, member.getID(), members);
      return false;
    }
    if (member.getIsLearner()) {
      var _ = client.cluster().promote(member.getID());
      note.accept("promote");
      return false;
    }
    return !member.getName().isEmpty();
  }
}
