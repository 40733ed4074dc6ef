package io.concordkv.member.process;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.text.NetworkUrl;
import io.concordkv.member.join.PeerPages;
import io.concordkv.member.options.ServerOptions;
import io.concordkv.node.api.Bootstrap.Existing;
import io.concordkv.node.table.Member;
import io.concordkv.tls.TlsException;
import io.concordkv.tls.context.TlsFailure;
import io.concordkv.transport.peer.Roster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/// Lets a node without data join an existing cluster. It requests the member list from the
/// configured peer URLs and finds itself by its own peer URL.
final class ClusterJoin {
  /// Time limit for retries: the queried member may not know yet that this node was added.
  private static final Duration PATIENCE = Duration.ofSeconds(6);

  private static final Duration PAUSE = Duration.ofMillis(200);

  private final ServerOptions options;
  private final PeerCertificates tls;
  private final List<String> own;

  private ClusterJoin(ServerOptions options, PeerCertificates tls) {
    this.options = options;
    this.tls = tls;
    own = options.initialCluster().getOrDefault(options.name(), List.of());
  }

  /// Blocks until the member list is known. Throws a [ConcordException] that explains why this node
  /// cannot join.
  static Existing find(ServerOptions options, PeerCertificates tls) {
    return new ClusterJoin(options, tls).find();
  }

  private Existing find() {
    if (others().isEmpty()) {
      throw refused(
          "cannot join: --initial-cluster names no other member. Run  concord member add "
              + options.name()
              + " --peer-urls="
              + String.join(",", options.advertisePeer())
              + "  at a member of the cluster, and start this one with the --initial-cluster that"
              + " the command prints. For a new cluster, use --initial-cluster-state=new");
    }
    long end = System.nanoTime() + PATIENCE.toNanos();
    ConcordException last;
    do {
      try {
        return ask();
      } catch (ConcordException e) {
        last = e;
      }
      pause();
    } while (System.nanoTime() - end < 0);
    throw last;
  }

  private Existing ask() {
    var failures = new ArrayList<String>();
    for (var url : others()) {
      try {
        var page = page(url);
        return check(url, page.cluster(), MembersPage.parse(page.json()));
      } catch (IOException | IllegalArgumentException | TlsException e) {
        failures.add(url + " (" + (e.getMessage() == null ? e : TlsFailure.reason(e)) + ")");
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new ConcordException(ErrorCode.STOPPED, "interrupted while asking the members");
      }
    }
    throw new ConcordException(
        ErrorCode.NO_LEADER,
        "cannot join: no member of the cluster responded at "
            + String.join(", ", failures)
            + ". --initial-cluster must name the peer URLs of all members, and this one's, and"
            + " --peer-transport must be theirs");
  }

  /// Asks at each address of the host in `url`, until one responds.
  private Roster.Page page(String url) throws IOException, InterruptedException {
    var named = address(url);
    var secure = tls.dialing(named);
    var failure = new IOException("unknown host");
    for (var host : InetAddress.getAllByName(named.getHostString())) {
      var address = new InetSocketAddress(host, named.getPort());
      try {
        return PeerPages.read(options.peerWire(), address, secure, "/members");
      } catch (IOException e) {
        failure = e;
      }
    }
    throw failure;
  }

  private static InetSocketAddress address(String url) {
    var address = PeerDialer.address(url);
    if (address == null) {
      throw new IllegalArgumentException("no address to dial");
    }
    return address;
  }

  private List<String> others() {
    return options.initialCluster().values().stream()
        .flatMap(List::stream)
        .filter(url -> !own.contains(url))
        .toList();
  }

  private Existing check(String asked, long cluster, List<Member> members) {
    var self =
        members.stream()
            .filter(member -> places(member.peerUrls()).equals(places(own)))
            .findFirst();
    if (self.isEmpty()) {
      throw refused(
          "cannot join: the members that "
              + asked
              + " knows are at "
              + urls(members)
              + ", and none of them at "
              + String.join(",", own)
              + ". Add this one first (concord member add "
              + options.name()
              + " --peer-urls="
              + String.join(",", own)
              + ") and give it the settings that this prints");
    }
    var given = new TreeSet<String>();
    options.initialCluster().values().forEach(given::addAll);
    if (!places(given).equals(places(urls(members)))) {
      throw refused(
          "cannot join: --initial-cluster names "
              + given
              + ", but the members that "
              + asked
              + " knows are at "
              + urls(members)
              + ". It must name all members as they are now, and this one");
    }
    if (self.get().started()) {
      throw refused(
          "cannot join as member %x: it has already run, with data that is not in %s."
                  .formatted(self.get().id(), options.dataDir())
              + " Without its data it could vote twice in a term. Remove it (concord member"
              + " remove %x), add it again, which gives it a new id, and start it then"
                  .formatted(self.get().id()));
    }
    return new Existing(cluster, self.get().id(), members);
  }

  private static Set<String> urls(List<Member> members) {
    var urls = new TreeSet<String>();
    members.forEach(member -> urls.addAll(member.peerUrls()));
    return urls;
  }

  private static ConcordException refused(String why) {
    return new ConcordException(ErrorCode.MEMBER_NOT_FOUND, why);
  }

  private static Set<String> places(Collection<String> urls) {
    return urls.stream().map(NetworkUrl::placeOf).collect(Collectors.toCollection(TreeSet::new));
  }

  private static void pause() {
    try {
      Thread.sleep(PAUSE);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
