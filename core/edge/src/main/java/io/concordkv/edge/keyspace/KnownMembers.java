package io.concordkv.edge.keyspace;

import io.concordkv.base.text.NetworkUrl;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Reply;
import io.concordkv.node.members.ClusterMembership;
import io.concordkv.node.table.Member;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The nodes of the cluster and their addresses for clients, as of the last [#refresh]. Any thread
/// may read them.
public final class KnownMembers {
  private final ClusterMembership membership;

  /// The members at the last refresh.
  private volatile List<Member> members = List.of();

  /// The hosts in their client URLs.
  private volatile Set<String> hosts = Set.of();

  public KnownMembers(ClusterMembership membership) {
    this.membership = membership;
  }

  /// Reads the local table of members again.
  public void refresh() {
    // After a failure, the next refresh may succeed.
    membership.list(false, Reply.ofCluster(this::update, _ -> {}));
  }

  private void update(Answer<List<Member>> answer) {
    if (!answer.value().equals(members)) {
      members = answer.value();
      hosts = hosts(members);
    }
  }

  private static Set<String> hosts(List<Member> members) {
    return members.stream()
        .flatMap(member -> member.clientUrls().stream())
        .filter(url -> NetworkUrl.schemeOf(url).startsWith("http"))
        .map(url -> NetworkUrl.parse(url).host().toLowerCase(Locale.ROOT))
        .collect(Collectors.toUnmodifiableSet());
  }

  /// All members, in order of id.
  public List<Member> all() {
    return members;
  }

  /// Returns the name of a member; empty if it has none.
  public String nameOf(long id) {
    return members.stream()
        .filter(each -> each.id() == id)
        .map(Member::name)
        .findFirst()
        .orElse("");
  }

  /// The hosts in the advertised client URLs, in lower case.
  public Set<String> hosts() {
    return hosts;
  }

  /// Returns `replica` with the name and the URLs of its node.
  public Member named(Member replica) {
    return members.stream()
        .filter(member -> member.id() == replica.id())
        .map(member -> member.with(replica.type()))
        .findFirst()
        .orElse(replica);
  }

  /// Returns the address at which calls are passed on to a node, or null if it has none.
  @Nullable NetworkUrl url(long node) {
    return members.stream()
        .filter(member -> member.id() == node)
        .findFirst()
        .map(member -> preferred(member.clientUrls()))
        .orElse(null);
  }

  /// Returns the first TCP address with TLS, or else the first without. Passed calls carry
  /// passwords and tokens.
  static @Nullable NetworkUrl preferred(List<String> urls) {
    return urls.stream()
        .filter(url -> NetworkUrl.schemeOf(url).startsWith("http"))
        .map(NetworkUrl::parse)
        .min(Comparator.comparing(url -> !url.scheme().equals("https")))
        .orElse(null);
  }
}
