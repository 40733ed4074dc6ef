package io.concordkv.cli.shadow;

import com.google.protobuf.ByteString;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.cli.source.RevisionReads;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Credentials;
import io.concordkv.member.outcome.ServerErrors;
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.proto.etcdserverpb.AlarmMember;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.v1.ShadowLeasesRequest;
import io.concordkv.proto.v1.ShadowLeasesResponse;
import io.concordkv.proto.v1.ShadowStatus;
import io.concordkv.shadow.ShadowStore;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;

/// The keyspace of a shadow, as a client sees it. Any thread may call it.
///
/// The copy of etcd's users changes the login that the keyspace needs. So it tries the next of its
/// logins when one is rejected.
final class ShadowKeyspace implements ShadowStore, AutoCloseable {
  private static final Set<String> LOGIN_ERRORS =
      Set.of(
          "PERMISSION_DENIED",
          "LOGIN_FAILED",
          "USER_EMPTY",
          "USER_NOT_FOUND",
          "INVALID_AUTH_TOKEN",
          "AUTH_REVISION_OLD");

  private final ClientOptions options;
  private final List<ConcordClient> clients = new CopyOnWriteArrayList<>();
  private volatile int current;

  ShadowKeyspace(ClientOptions options) {
    this.options = options;
    clients.add(ConcordClient.open(options));
  }

  ClientOptions options() {
    return options;
  }

  /// Adds a login for the time when the keyspace rejects the given one.
  void alsoAs(Credentials credentials) {
    clients.add(ConcordClient.open(options.withCredentials(credentials)));
  }

  <T> T call(Function<ConcordClient, T> call) {
    int first = current;
    try {
      return call.apply(clients.get(first));
    } catch (ClientException.Rejected rejected) {
      if (clients.size() == 1 || !isAboutLogin(rejected)) {
        throw rejected;
      }
      int other = (first + 1) % clients.size();
      var result = call.apply(clients.get(other));
      current = other;
      return result;
    }
  }

  static boolean isAboutLogin(ClientException.Rejected rejected) {
    return LOGIN_ERRORS.contains(rejected.errorName());
  }

  @Override
  public ShadowStatus status() {
    return call(client -> client.internal().shadow().status());
  }

  @Override
  public ShadowStatus apply(ShadowCommand command) {
    var out = new ByteWriter();
    command.write(out);
    var encoded = ByteString.copyFrom(out.finish().toByteBuffer());
    return call(client -> client.internal().shadow().apply(encoded));
  }

  @Override
  public List<AlarmMember> alarms() {
    return call(client -> client.maintenance().alarms()).getAlarmsList();
  }

  @Override
  public Failure classify(RuntimeException failure) {
    return switch (failure) {
      case ClientException.Rejected rejected
          when ServerErrors.is(rejected, ErrorCode.SHADOW_CHANGED) ->
          Failure.CONFLICT;
      case ClientException.Rejected rejected when rejected.isNotFound() -> Failure.NO_KEYSPACE;
      case ClientException.Rejected rejected when !rejected.isTemporary() -> Failure.OTHER;
      case ClientException _ -> Failure.UNAVAILABLE;
      default -> Failure.OTHER;
    };
  }

  /// The granted times of all leases in seconds, by id.
  Map<Long, Long> leases() {
    var all = new HashMap<Long, Long>();
    long from = 0;
    do {
      var page = leases(from, 0);
      for (int i = 0; i < page.getIdsCount(); i++) {
        all.put(page.getIds(i), page.getTtlSeconds(i));
      }
      from = page.getNextId();
    } while (from != 0);
    return all;
  }

  /// The granted time of a lease in seconds, or 0 if the lease does not exist.
  long leaseTtl(long id) {
    var page = leases(id, 1);
    return page.getIdsCount() == 1 && page.getIds(0) == id ? page.getTtlSeconds(0) : 0;
  }

  /// The number of keys that a lease has at present.
  int leaseKeys(long id) {
    var page = leases(id, 1);
    return page.getIdsCount() == 1 && page.getIds(0) == id ? page.getKeyCounts(0) : 0;
  }

  private ShadowLeasesResponse leases(long fromId, int limit) {
    var request = ShadowLeasesRequest.newBuilder().setFromId(fromId).setLimit(limit).build();
    return call(client -> client.internal().shadow().leases(request));
  }

  /// Reads the keyspace at `revision` with [RevisionReads#read], which waits for a lagging member.
  RangeResponse read(RangeRequest.Builder request, long revision) throws InterruptedException {
    return RevisionReads.read(each -> call(client -> client.kv().range(each)), request, revision);
  }

  @Override
  public void close() {
    clients.forEach(ConcordClient::close);
  }
}
