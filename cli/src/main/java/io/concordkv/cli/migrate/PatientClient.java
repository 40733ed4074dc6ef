package io.concordkv.cli.migrate;

import com.google.protobuf.ByteString;
import io.concordkv.cli.source.MigrationLog;
import io.concordkv.cli.source.SameStore;
import io.concordkv.cli.source.UserListing;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Endpoint;
import io.concordkv.client.history.HistoryGuard;
import io.concordkv.member.outcome.ServerErrors;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import java.time.Duration;
import java.util.function.Function;
import java.util.stream.Collectors;

/// A client that waits while its cluster restarts. A call that fails for a temporary reason is
/// repeated for at most [#GIVE_UP]. Before the first response of the cluster, it fails immediately,
/// because the address may be wrong.
final class PatientClient implements AutoCloseable {
  private static final Duration GIVE_UP = Duration.ofMinutes(10);
  private static final Duration PAUSE = Duration.ofSeconds(1);

  private final String name;
  private final ClientOptions options;
  private final ConcordClient client;
  private final MigrationLog log;
  private final HistoryGuard guard = new HistoryGuard();
  private volatile boolean reached;

  /// @param name name of the cluster in messages
  PatientClient(String name, ClientOptions options, MigrationLog log) {
    this.name = name;
    this.options = options;
    this.client = guard.open(options);
    this.log = log;
  }

  HistoryGuard guard() {
    return guard;
  }

  ConcordClient client() {
    return client;
  }

  /// The endpoints as a list for `--endpoints`.
  String endpoints() {
    return options.endpoints().stream().map(Endpoint::toString).collect(Collectors.joining(","));
  }

  /// The selected keyspace, or empty if the endpoints select it.
  String keyspace() {
    return options.keyspace();
  }

  /// The options that lead a command to this store.
  String selection() {
    return "--endpoints=" + endpoints() + (keyspace().isEmpty() ? "" : " --keyspace=" + keyspace());
  }

  /// Returns the id of the cluster and its revision, without reading a value.
  ///
  /// @param key any key that the user may read
  ResponseHeader header(ByteString key) throws InterruptedException {
    var request = RangeRequest.newBuilder().setKey(key).setCountOnly(true).build();
    return call(client -> client.kv().range(request)).getHeader();
  }

  boolean requiresLogin() {
    return UserListing.requiresLogin(options);
  }

  /// Whether this keyspace has authentication of its own. A closed one without it requires the
  /// login of the cluster's root. Only for ConcordKV.
  boolean hasAuthentication() throws InterruptedException {
    try {
      return call(client -> client.auth().status()).getEnabled();
    } catch (ClientException.Rejected e) {
      if (!ServerErrors.isDenied(e)) {
        throw e;
      }
      return true;
    }
  }

  /// Whether `other` reaches the same store.
  boolean isSameStore(PatientClient other, ByteString key) throws InterruptedException {
    return header(MigrationTarget.RECORD).getClusterId() == other.header(key).getClusterId()
        && SameStore.sharesLeases(other::call, this::call);
  }

  /// Executes a call. The outcome of a write can still be unknown, which is never repeated here.
  <T> T call(Function<ConcordClient, T> call) throws InterruptedException {
    long failedNanos = 0;
    boolean failing = false;
    while (true) {
      try {
        var answer = call.apply(client);
        reached = true;
        if (failing) {
          log.line(name + " responds again");
        }
        return answer;
      } catch (ClientException e) {
        long now = System.nanoTime();
        if (!reached || !isTemporary(e)) {
          throw e;
        }
        if (!failing) {
          failing = true;
          failedNanos = now;
          log.line(
              "%s does not respond (%s); trying again for %d minutes"
                  .formatted(name, e.getMessage(), GIVE_UP.toMinutes()));
        } else if (now - failedNanos > GIVE_UP.toNanos()) {
          throw e;
        }
        Thread.sleep(PAUSE);
      }
    }
  }

  private static boolean isTemporary(ClientException e) {
    return switch (e) {
      case ClientException.Unreachable _ -> true;
      case ClientException.Overdue _ -> true;
      case ClientException.Rejected rejected -> rejected.isTemporary();
      case ClientException.OutcomeUnknown _ -> false;
      case ClientException.Compacted _, ClientException.PutsFailed _ -> false;
    };
  }

  @Override
  public void close() {
    client.close();
  }
}
