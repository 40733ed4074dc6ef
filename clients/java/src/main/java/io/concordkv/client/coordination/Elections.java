package io.concordkv.client.coordination;

import com.google.protobuf.ByteString;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.v3electionpb.LeaderResponse;
import java.time.Duration;
import java.util.Optional;

/// Elections with at most one leader for each name. Programs that use etcd's `concurrency` package
/// take part in the same elections. It is thread-safe.
public final class Elections {
  private final ConcordClient client;

  /// Uses the keyspace of `client`, which must stay open to renew the leases of candidates.
  public Elections(ConcordClient client) {
    this.client = client;
  }

  /// Waits until this candidate is the leader.
  ///
  /// @param value text that observers see, such as an address
  /// @param timeToLive time after which a crashed leader loses the leadership, rounded up to
  ///   seconds
  public Leadership campaign(String name, ByteString value, Duration timeToLive)
      throws InterruptedException {
    return tryCampaign(name, value, timeToLive, LeasedCandidacy.UNLIMITED).orElseThrow();
  }

  /// Waits until this candidate is the [leader][#campaign], or returns an empty result if it has
  /// not won within `patience`.
  public Optional<Leadership> tryCampaign(
      String name, ByteString value, Duration timeToLive, Duration patience)
      throws InterruptedException {
    return LeasedCandidacy.win(client, name, value, timeToLive, patience)
        .map(ownership -> new Leadership(client, ownership));
  }

  /// Returns the current leader's key and value, or an empty result if there is no candidate.
  public Optional<LeaderResponse> leader(String name) {
    var answer = readFirst(client, name);
    return answer.getKvsList().stream()
        .findFirst()
        .map(pair -> LeaderResponse.newBuilder().setHeader(answer.getHeader()).setKv(pair).build());
  }

  /// Follows the leaders of an election and their values.
  public LeaderObserver observe(String name) {
    return new LeaderObserver(client, name);
  }

  /// Reads the first candidate. The name is checked afterwards, when the client knows the kind of
  /// its keyspace.
  static RangeResponse readFirst(ConcordClient client, String name) {
    RangeResponse answer;
    try {
      answer = client.kv().range(QueuedCandidacy.first(QueuedCandidacy.prefix(name)).build());
    } catch (ClientException.Rejected refused) {
      if (refused.errorName().equals("KEYSPACE_IS_SHARDED")) {
        client.keyspaces().checkLockName(name);
      }
      throw refused;
    }
    client.keyspaces().checkLockName(name);
    return answer;
  }
}
