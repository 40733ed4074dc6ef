package io.concordkv.node.join;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.text.NetworkUrl;
import io.concordkv.node.members.MemberIdentity;
import io.concordkv.node.table.Member;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/// A process that starts with data. Its stored member list may be outdated, so it asks the cluster
/// where the members are, whether it was removed, and whether it already runs elsewhere.
///
/// Its owner sends [#request] to all [#targets] once before the node opens. It repeats this until
/// [OwnMembership] has stored its URLs, where the other members then find it. Not thread-safe.
public final class ReturningMember {
  private final MemberIdentity identity;
  private final List<String> peerUrls;
  private final List<String> joinUrls;

  /// The latest member list of each member that has responded.
  private final TreeMap<Long, List<Member>> lists = new TreeMap<>();

  /// Whether a member has reported that this one is removed.
  private boolean removed;

  public ReturningMember(MemberIdentity identity, List<String> peerUrls, List<String> joinUrls) {
    this.identity = identity;
    this.peerUrls = peerUrls;
    this.joinUrls = joinUrls;
  }

  /// @param running whether the node is open
  public JoinMessage request(boolean running) {
    return new JoinMessage.Locate(identity.cluster(), identity.member(), peerUrls, running);
  }

  /// Includes the reported URLs of this member, where the original of a copy would run.
  public List<String> targets() {
    var own =
        found().stream()
            .filter(each -> each.id() == identity.member())
            .flatMap(each -> each.peerUrls().stream())
            .filter(url -> !peerUrls.contains(url));
    return Stream.concat(joinUrls.stream(), own).distinct().toList();
  }

  /// Handles a response to [#request].
  ///
  /// @throws ConcordException if this member runs in another process
  public void receive(JoinMessage response) {
    switch (response) {
      case JoinMessage.Located(var sender, var members) -> lists.put(sender, members);
      case JoinMessage.Removed _ -> removed = true;
      case JoinMessage.Rejected(var reason) ->
          throw new ConcordException(ErrorCode.MEMBER_EXISTS, "cannot rejoin: " + reason);
      default -> {}
    }
  }

  /// Whether a member of its cluster has responded.
  public boolean isAnswered() {
    return removed || !lists.isEmpty();
  }

  public boolean isRemoved() {
    return removed;
  }

  /// The reported members. An id may occur several times, with different URLs.
  public List<Member> found() {
    return lists.values().stream().flatMap(List::stream).distinct().toList();
  }

  /// The URLs to dial for each member: the stored ones, and then those of [#found]. An outdated URL
  /// does no harm, since each handshake checks the ids. A report never turns off TLS.
  ///
  /// @param ownUrls decide on TLS for a member that is not in `stored`
  public static SortedMap<Long, List<String>> dialable(
      List<Member> stored, List<Member> found, List<String> ownUrls) {
    var all = new TreeMap<Long, List<String>>();
    stored.forEach(each -> all.put(each.id(), new ArrayList<>(each.peerUrls())));
    for (var member : found) {
      var urls = all.computeIfAbsent(member.id(), _ -> new ArrayList<>());
      boolean secure = areSecure(urls.isEmpty() ? ownUrls : urls);
      for (var url : member.peerUrls()) {
        if ((!secure || areSecure(List.of(url)))
            && !ClusterFounding.places(urls).contains(NetworkUrl.placeOf(url))) {
          urls.add(url);
        }
      }
    }
    return all;
  }

  private static boolean areSecure(Collection<String> urls) {
    return urls.stream().allMatch(url -> NetworkUrl.schemeOf(url).equals("https"));
  }
}
