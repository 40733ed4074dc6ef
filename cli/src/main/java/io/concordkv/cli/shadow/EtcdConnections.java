package io.concordkv.cli.shadow;

import io.concordkv.base.ErrorCode;
import io.concordkv.cli.source.EtcdCluster;
import io.concordkv.cli.source.RevisionReads;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Endpoint;
import io.concordkv.member.outcome.ServerErrors;
import io.concordkv.proto.etcdserverpb.AlarmMember;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.shadow.EtcdAccess;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// The connections to the given endpoints of etcd, and to the members that they name.
final class EtcdConnections implements EtcdAccess, AutoCloseable {
  private final EtcdCluster etcd;
  private final EtcdProbes probes;
  private final Map<String, ClientCalls> members = new ConcurrentHashMap<>();

  EtcdConnections(EtcdCluster etcd) {
    this.etcd = etcd;
    probes = new EtcdProbes(etcd.options().tls());
  }

  @Override
  public List<String> endpoints() {
    return etcd.endpoints();
  }

  @Override
  public List<String> addresses() {
    return etcd.options().endpoints().stream().map(Endpoint::text).toList();
  }

  @Override
  public Calls any() {
    return new ClientCalls(etcd.client(), etcd.options());
  }

  @Override
  public Calls at(String address) {
    return members.computeIfAbsent(
        address,
        _ -> {
          var given = etcd.options();
          var options =
              given
                  .withEndpoints(List.of(given.protect(Endpoint.parse(address))))
                  .withCallTimeout(EtcdProbes.TIMEOUT);
          return new ClientCalls(ConcordClient.open(options), options);
        });
  }

  @Override
  public Sighting probe(String address) {
    return probes.probe(address);
  }

  @Override
  public void close() {
    probes.close();
    members.values().forEach(member -> member.client.close());
  }

  private record ClientCalls(ConcordClient client, ClientOptions options) implements Calls {
    @Override
    public ResponseHeader header() {
      return client.kv().range(RevisionReads.PROBE).getHeader();
    }

    @Override
    public String version() {
      return client.maintenance().status(options.endpoints().getFirst()).getVersion();
    }

    @Override
    public List<io.concordkv.proto.etcdserverpb.Member> members() {
      return client.cluster().members(false).getMembersList();
    }

    @Override
    public List<AlarmMember> alarms() {
      return client.maintenance().alarms().getAlarmsList();
    }

    @Override
    public long raise(AlarmMember alarm) {
      long cluster = client.maintenance().raise(alarm).getHeader().getClusterId();
      // The response of etcd 3.4 has no header.
      return cluster == 0 ? header().getClusterId() : cluster;
    }

    @Override
    public void disarm(AlarmMember alarm) {
      var _ = client.maintenance().disarm(alarm);
    }

    @Override
    public boolean refusesChanges() {
      try {
        // No lease has the id 0, so this call changes nothing in any case.
        var _ = client.lease().revoke(0);
        return false;
      } catch (ClientException refusal) {
        if (ServerErrors.is(refusal, ErrorCode.CORRUPT)) {
          return true;
        } else if (refusal instanceof ClientException.Rejected rejected && rejected.isNotFound()) {
          return false;
        }
        throw refusal;
      }
    }

    @Override
    public List<String> roles() {
      return client.auth().roles().getRolesList();
    }

    @Override
    public void addRole(String name) {
      var _ = client.auth().addRole(name);
    }

    @Override
    public String usersStamp() {
      return UserCopy.stamp(client, options).text();
    }
  }
}
