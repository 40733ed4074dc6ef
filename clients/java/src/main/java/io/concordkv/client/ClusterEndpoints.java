package io.concordkv.client;

import io.concordkv.proto.etcdserverpb.Member;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The connections of a client in the order of their use: those to the given endpoints, and those
/// to further members. Any thread may call it.
final class ClusterEndpoints {
  private static final Pattern LOOPBACK =
      Pattern.compile("localhost\\.?|127(\\.\\d+){3}|[0:]+:0*1", Pattern.CASE_INSENSITIVE);
  private static final Pattern ANY_HOST = Pattern.compile("0\\.0\\.0\\.0|[0:]*:[0:]*");

  private final List<MemberConnection> given;
  private final Function<Endpoint, MemberConnection> connect;

  /// The preferred member first.
  private volatile List<MemberConnection> order;

  ClusterEndpoints(List<Endpoint> endpoints, Function<Endpoint, MemberConnection> connect) {
    this.given = endpoints.stream().map(connect).toList();
    this.connect = connect;
    this.order = given;
  }

  List<MemberConnection> order() {
    return order;
  }

  /// The connection to a given endpoint.
  MemberConnection of(Endpoint endpoint) {
    for (var member : given) {
      if (member.endpoint().equals(endpoint)) {
        return member;
      }
    }
    throw new IllegalArgumentException(endpoint + " is not an endpoint of this client");
  }

  synchronized void prefer(MemberConnection member) {
    rotate(order.indexOf(member));
  }

  synchronized void moveOnFrom(MemberConnection member) {
    rotate(order.get(0).equals(member) ? 1 : 0);
  }

  private void rotate(int first) {
    if (first > 0) {
      var next = new ArrayList<>(order);
      Collections.rotate(next, -first);
      order = List.copyOf(next);
    }
  }

  /// Makes the client URLs of `members` the further endpoints, and returns the connections that
  /// have become needless.
  synchronized List<MemberConnection> follow(List<Member> members) {
    var listed =
        members.stream()
            .filter(member -> !member.getIsLearner())
            .flatMap(member -> member.getClientURLsList().stream())
            .flatMap(ClusterEndpoints::parse)
            .filter(this::isUsable)
            .toList();
    var next = new ArrayList<MemberConnection>();
    var dropped = new ArrayList<MemberConnection>();
    for (var member : order) {
      (given.contains(member) || listed.contains(member.endpoint()) ? next : dropped).add(member);
    }
    for (var endpoint : listed) {
      if (next.stream().noneMatch(member -> isSamePlace(member.endpoint(), endpoint))) {
        next.add(connect.apply(endpoint));
      }
    }
    order = List.copyOf(next);
    return dropped;
  }

  private static Stream<Endpoint> parse(String url) {
    try {
      return Stream.of(Endpoint.parse(url));
    } catch (IllegalArgumentException foreignScheme) {
      return Stream.empty();
    }
  }

  /// A listed URL must neither end the use of TLS nor lead to another server on this machine.
  private boolean isUsable(Endpoint listed) {
    return !listed.unix()
        && !ANY_HOST.matcher(listed.host()).matches()
        && (listed.secure(false) || given.stream().noneMatch(MemberConnection::secure))
        && (!isLoopback(listed) || given.stream().anyMatch(each -> isLoopback(each.endpoint())));
  }

  private static boolean isLoopback(Endpoint endpoint) {
    return LOOPBACK.matcher(endpoint.host()).matches();
  }

  private static boolean isSamePlace(Endpoint one, Endpoint other) {
    return one.port() == other.port() && one.host().equalsIgnoreCase(other.host());
  }
}
