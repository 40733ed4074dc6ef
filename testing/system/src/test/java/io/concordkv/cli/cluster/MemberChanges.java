package io.concordkv.cli.cluster;

import io.concordkv.cli.LocalCommand;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.etcdserverpb.MemberAddResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Adds servers to a running cluster that has the usual names.
public final class MemberChanges {
  private static final Pattern SETTINGS = Pattern.compile("ETCD_INITIAL_CLUSTER=\"(.*)\"");

  private MemberChanges() {}

  /// Adds the next server to the cluster as soon as that is allowed, and starts it.
  public static int join(TestCluster cluster, ConcordClient client, boolean learner) {
    int index = cluster.next();
    cluster.launch(joining(index, add(cluster, client, index, learner)));
    return index;
  }

  /// Adds the server to the member list as soon as the cluster is healthy enough.
  public static MemberAddResponse add(
      TestCluster cluster, ConcordClient client, int index, boolean learner) {
    var added = new ArrayList<MemberAddResponse>();
    Eventually.holds(
        "a member can be added",
        Duration.ofSeconds(60),
        () -> {
          try {
            added.add(client.cluster().add(List.of(cluster.peerUrl(index)), learner));
            return true;
          } catch (ClientException.Rejected notYet) {
            return false;
          }
        });
    return added.getFirst();
  }

  /// Replaces `member` by the next server with the command line tool, as soon as the cluster is
  /// healthy enough. Starts the server with the settings that the command printed.
  public static int replace(TestCluster cluster, long member) {
    int index = cluster.next();
    var printed = new ArrayList<String>();
    Eventually.holds(
        "a member can be replaced",
        Duration.ofSeconds(60),
        () -> {
          var ran =
              LocalCommand.run(
                  "member",
                  "replace",
                  Long.toHexString(member),
                  TestCluster.name(index),
                  "--peer-urls=" + cluster.peerUrl(index),
                  "--endpoints=" + cluster.endpoints());
          printed.add(ran.out());
          return ran.exit() == 0;
        });
    var members = SETTINGS.matcher(printed.getLast());
    if (!members.find()) {
      throw new AssertionError(printed);
    }
    cluster.launch(
        List.of("--initial-cluster=" + members.group(1), "--initial-cluster-state=existing"));
    return index;
  }

  private static List<String> joining(int index, MemberAddResponse added) {
    var members =
        added.getMembersList().stream()
            .map(member ->
                (member.getName().isEmpty() ? TestCluster.name(index) : member.getName())
                    + "="
                    + member.getPeerURLs(0))
            .collect(Collectors.joining(","));
    return List.of("--initial-cluster=" + members, "--initial-cluster-state=existing");
  }
}
