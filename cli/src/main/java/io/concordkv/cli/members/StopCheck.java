package io.concordkv.cli.members;

import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.edge.secure.MemberTls;
import io.concordkv.member.print.GoText;
import io.concordkv.member.print.ShownText;
import io.concordkv.proto.etcdserverpb.Member;
import io.concordkv.proto.v1.DescribeRequest;
import io.concordkv.proto.v1.MemberDescription;
import io.concordkv.proto.v1.ShardState;
import java.util.List;

/// Checks whether each keyspace keeps its quorum without some members, and whether their
/// certificates would let them return.
public record StopCheck(ConcordClient client) {
  private static final int MAX_NAMED = 10;
  private static final int ATTEMPTS = 3;

  /// Fails unless that is certain.
  ///
  /// @param names the names or the ids of the members
  public void require(List<String> names) {
    var members = client.cluster().members(true).getMembersList();
    var stopped = names.stream().map(name -> id(name.strip(), members)).toList();
    var endangered =
        client.placement().shards().stream()
            .filter(shard -> !keepsQuorum(shard, stopped))
            .map(ShardState::getKeyspace)
            .distinct()
            .toList();
    var who = ShownText.of(String.join(", ", names));
    if (!endangered.isEmpty()) {
      throw new CommandFailure(
          ExitCode.ERROR,
          "without %s, these keyspaces may have no quorum: %s%s. Wait until their other replicas run, reach each other and have caught up; `concord doctor` shows problems. A keyspace with fewer than 3 replicas needs more of them"
              .formatted(
                  who,
                  String.join(", ", endangered.subList(0, Math.min(MAX_NAMED, endangered.size()))),
                  endangered.size() > MAX_NAMED ? " and more" : ""));
    }
    requireReturn(stopped, who);
  }

  /// A restarted member needs new connections to all others, so each member's certificate counts.
  private void requireReturn(List<Long> stopped, String who) {
    var members = descriptions();
    // The first call to a member also connects to it, and may be late.
    for (int i = 1; i < ATTEMPTS && members.stream().anyMatch(StopCheck::lacksReport); i++) {
      members = descriptions();
    }
    for (var member : members) {
      if (lacksReport(member)) {
        throw new CommandFailure(
            ExitCode.ERROR,
            "%s has not reported on its certificates, so %s may be unable to return after a stop. Try again; `concord doctor` shows problems"
                .formatted(ShownText.of(member.getName()), who));
      }
      for (var condition : member.getReport().getConditionsList()) {
        var kind = condition.getKind();
        if (kind.equals(MemberTls.REJECTED)
            || (kind.equals(MemberTls.UNUSABLE) && stopped.contains(member.getId()))) {
          throw new CommandFailure(
              ExitCode.ERROR,
              "%s may be unable to return after a stop. Fix the TLS files of %s first: %s"
                  .formatted(
                      who, ShownText.of(member.getName()), ShownText.of(condition.getText())));
        }
      }
    }
  }

  /// Whether a member runs, but has not told whether its certificates work. A witness never does.
  static boolean lacksReport(MemberDescription member) {
    return member.getState() == MemberDescription.State.CONNECTED
        && member.getType() != MemberDescription.Type.WITNESS
        && member.getPeerUrlsList().stream().anyMatch(url -> url.startsWith("https:"));
  }

  private List<MemberDescription> descriptions() {
    try {
      var request = DescribeRequest.newBuilder().setLimit(1).build();
      return client.inspection().describe(request).getMembersList();
    } catch (ClientException.Rejected e) {
      if (e.isUnsupported()) {
        return List.of();
      }
      throw e;
    }
  }

  /// A shard without known voters may need any member.
  private static boolean keepsQuorum(ShardState shard, List<Long> stopped) {
    var voters = shard.getVotersList();
    long left = shard.getCurrentVotersList().stream().filter(id -> !stopped.contains(id)).count();
    return !voters.isEmpty()
        && (voters.stream().noneMatch(stopped::contains) || 2 * left > voters.size());
  }

  private static long id(String name, List<Member> members) {
    var found =
        members.stream()
            .filter(each -> each.getName().equals(name) || GoText.hexId(each.getID()).equals(name))
            .toList();
    if (found.size() != 1) {
      throw new CommandFailure(
          ExitCode.BAD_ARGUMENTS,
          "\"%s\" does not name one member; `concord member list` prints their names and ids"
              .formatted(ShownText.of(name)));
    }
    return found.getFirst().getID();
  }
}
