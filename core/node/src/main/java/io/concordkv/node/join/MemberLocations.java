package io.concordkv.node.join;

import io.concordkv.node.command.MemberType;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.node.table.Member;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.LongPredicate;

/// Responds to a [ReturningMember] of the own cluster. It needs no leader. On the loop.
///
/// @param self the id of this member
/// @param state the state of the default shard
/// @param connected whether this member has a peer connection to another one
/// @param advertised the peer URLs of this member, or empty if the stored ones are valid
record MemberLocations(
    long self, ShardStateMachine state, LongPredicate connected, List<String> advertised) {
  JoinMessage answer(JoinMessage.Locate request) {
    if (state.wasReleased(request.member())) {
      return new JoinMessage.Removed();
    }
    var member = state.member(request.member());
    var stored = member == null ? List.<String>of() : member.peerUrls();
    if (request.member() == self) {
      var own = advertised.isEmpty() ? stored : advertised;
      // An open node also calls itself. Of two open nodes, the one at the stored URL stays.
      if (!request.running() || (overlap(own, stored) && !overlap(own, request.peerUrls()))) {
        return duplicate(request, own);
      }
    } else if (!request.running()
        && member != null
        && connected.test(member.id())
        && !overlap(stored, request.peerUrls())) {
      // After the node has opened, the connection may be its own.
      return duplicate(request, stored);
    }
    var members = new ArrayList<>(state.members());
    if (!advertised.isEmpty()) {
      members.removeIf(each -> each.id() == self);
      members.add(Member.unstarted(self, advertised, MemberType.VOTER));
    }
    return new JoinMessage.Located(self, members);
  }

  private static JoinMessage duplicate(JoinMessage.Locate request, List<String> urls) {
    return new JoinMessage.Rejected(
        ("the data belongs to member %x, which runs at %s. To move the member, stop it there first."
                + " To add a member, use an empty data directory and another --name")
            .formatted(request.member(), String.join(",", urls)));
  }

  /// Whether the URLs have an address in common.
  static boolean overlap(List<String> some, List<String> others) {
    return !Collections.disjoint(ClusterFounding.places(some), ClusterFounding.places(others));
  }
}
