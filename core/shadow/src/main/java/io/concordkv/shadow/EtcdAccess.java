package io.concordkv.shadow;

import io.concordkv.proto.etcdserverpb.AlarmMember;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import java.util.List;

/// The network between a replicator and etcd. Any thread may call it.
public interface EtcdAccess {
  /// Calls as etcd's root. A failure is a `RuntimeException`, and leaves the outcome unknown.
  interface Calls {
    /// The header of a linearizable read.
    ResponseHeader header();

    /// Only for a single address.
    String version();

    List<io.concordkv.proto.etcdserverpb.Member> members();

    List<AlarmMember> alarms();

    /// Returns the id of the cluster that has raised it.
    long raise(AlarmMember alarm);

    void disarm(AlarmMember alarm);

    /// Whether the called member refuses a change as corrupt. The change has no effect otherwise.
    boolean refusesChanges();

    List<String> roles();

    void addRole(String name);

    /// Equal texts mean equal users.
    String usersStamp();
  }

  /// The result of a probe.
  enum Reach {
    IDENTIFIED,
    /// A server has responded without its ids.
    UNIDENTIFIED,
    /// The machine refuses connections, or the resolver responds that its name does not exist.
    REFUSED,
    /// It may be frozen, cut off from this process, or switched off; or the resolver has failed.
    SILENT
  }

  /// @param header the ids and the applied revision, if the server is identified
  record Sighting(String address, Reach reach, ResponseHeader header) {
    public static Sighting withoutHeader(String address, Reach reach) {
      return new Sighting(address, reach, ResponseHeader.getDefaultInstance());
    }

    boolean shows(long cluster) {
      return reach == Reach.IDENTIFIED && header.getClusterId() == cluster;
    }

    boolean excludes(long cluster) {
      return reach == Reach.REFUSED || (reach == Reach.IDENTIFIED && !shows(cluster));
    }
  }

  /// The endpoints that the operator has given, as `host:port`.
  List<String> endpoints();

  /// The same, as URLs for [#probe].
  List<String> addresses();

  /// Fails over between these endpoints.
  Calls any();

  /// Only for an address at which a probe has found the cluster, because the calls send a password.
  Calls at(String address);

  /// Identifies the server at `address` without a password.
  Sighting probe(String address);
}
