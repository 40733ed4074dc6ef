package io.concordkv.cli.source;

import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Endpoint;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.etcdserverpb.StatusResponse;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/// An etcd, with a client for each member. Any thread may call it.
public final class EtcdCluster implements AutoCloseable {
  private static final long MAX_MESSAGE_BYTES = 128 << 20;
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);

  private final ClientOptions options;
  private final ConcordClient client;
  private final List<Member> members;
  private final AtomicInteger turn = new AtomicInteger();

  /// One endpoint, with a client that calls no other one.
  public record Member(Endpoint endpoint, ConcordClient client) {
    public StatusResponse status() {
      return client.maintenance().withCallTimeout(PROBE_TIMEOUT).status(endpoint);
    }

    public RangeResponse read(RangeRequest.Builder request, long revision)
        throws InterruptedException {
      return RevisionReads.read(client.kv()::range, request, revision);
    }
  }

  public EtcdCluster(ClientOptions options) {
    this.options = options;
    client = ConcordClient.open(options);
    members =
        options.endpoints().stream()
            .map(each -> new Member(each, ConcordClient.open(options.withEndpoints(List.of(each)))))
            .toList();
  }

  public ClientOptions options() {
    return options;
  }

  /// It fails over between the endpoints.
  public ConcordClient client() {
    return client;
  }

  public List<String> endpoints() {
    return options.endpoints().stream().map(Endpoint::toString).toList();
  }

  /// The id of the cluster and its latest revision.
  public ResponseHeader header() {
    return client.kv().range(RevisionReads.PROBE).getHeader();
  }

  /// The next member, in round-robin order, that has all writes from before this call.
  public Member currentMember() {
    ClientException failure = null;
    for (int i = 0; i < members.size(); i++) {
      var member = members.get(Math.floorMod(turn.getAndIncrement(), members.size()));
      try {
        var _ = member.client.kv().withCallTimeout(PROBE_TIMEOUT).range(RevisionReads.PROBE);
        return member;
      } catch (ClientException silent) {
        failure = silent;
      }
    }
    throw Objects.requireNonNull(failure);
  }

  /// A new client of [#currentMember] that refuses messages above an eighth of the heap.
  public ConcordClient clientForEvents() {
    int maxBytes = (int) Math.min(MAX_MESSAGE_BYTES, Runtime.getRuntime().maxMemory() / 8);
    return ConcordClient.openWithResponseLimit(
        options.withEndpoints(List.of(currentMember().endpoint)), maxBytes);
  }

  /// The states of the members that response.
  public Map<Endpoint, StatusResponse> statuses() throws InterruptedException {
    var found = new ConcurrentHashMap<Endpoint, StatusResponse>();
    ConcurrentCalls.forEach(
        members,
        member -> {
          try {
            found.put(member.endpoint, member.status());
          } catch (ClientException silent) {
            // The caller sees which endpoints are missing.
          }
        });
    return found;
  }

  /// The compact revision if it is above `known`, else `known`. Only a watch tells it.
  public long compactRevision(long known) throws InterruptedException {
    var member = currentMember();
    long revision = Math.max(1, known);
    try {
      var _ = member.read(RevisionReads.PROBE.toBuilder(), revision);
      return known;
    } catch (RevisionReads.Compacted newer) {
      try (var watcher = member.client.watch().key(KeySpan.ZERO, revision)) {
        var _ = watcher.poll(PROBE_TIMEOUT);
        return known;
      } catch (ClientException.Compacted told) {
        return Math.max(known, told.revision());
      }
    }
  }

  /// The ids of all leases.
  public Set<Long> leases() {
    var ids = new HashSet<Long>();
    currentMember().client.lease().list().getLeasesList().forEach(each -> ids.add(each.getID()));
    return ids;
  }

  /// The granted times in seconds of those of `ids` that exist.
  public Map<Long, Long> leaseTtls(Collection<Long> ids) throws InterruptedException {
    var found = new ConcurrentHashMap<Long, Long>();
    ConcurrentCalls.forEach(
        List.copyOf(ids),
        id -> {
          long ttl = client.lease().timeToLive(id, false).getGrantedTTL();
          if (ttl > 0) {
            found.put(id, ttl);
          }
        });
    return found;
  }

  @Override
  public void close() {
    client.close();
    members.forEach(member -> member.client.close());
  }
}
