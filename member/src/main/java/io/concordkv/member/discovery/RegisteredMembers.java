package io.concordkv.member.discovery;

import com.google.protobuf.ByteString;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.internal.failure.RetryBackoff;
import io.concordkv.member.options.DiscoveryOptions;
import io.concordkv.member.outcome.TransientFailures;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.mvccpb.KeyValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Registers this member in another cluster, and waits there for the other members. Keys and values
/// are those of etcd's discovery protocol, version 3:
///
/// - `/_etcd/registry/TOKEN/_config/size` has the number of members. The operator writes it.
/// - `/_etcd/registry/TOKEN/members/ID` has `name=url` of a member, several separated by commas.
final class RegisteredMembers {
  private static final Logger LOG = LoggerFactory.getLogger(RegisteredMembers.class);
  private static final long FIRST_PAUSE_MILLIS = 250;
  private static final long MAX_PAUSE_MILLIS = 10_000;

  private final ConcordClient client;
  private final String prefix;

  private RegisteredMembers(ConcordClient client, String token) {
    this.client = client;
    this.prefix = "/_etcd/registry/" + token + "/";
  }

  static SortedMap<String, List<String>> join(
      DiscoveryOptions.Registry registry, String name, List<String> own) {
    var places =
        registry.client().endpoints().stream()
            .map(Object::toString)
            .collect(Collectors.joining(","));
    try (var client = ConcordClient.open(registry.client())) {
      return new RegisteredMembers(client, registry.token()).joinWithRetries(name, own);
    } catch (ClientException e) {
      throw refused(
          "cannot register this member at "
              + places
              + " (--discovery-endpoints): "
              + e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw refused("interrupted while waiting for the other members at " + places);
    }
  }

  /// Waits for the discovery service without a limit, as for the other members. A repeated
  /// registration writes the same key, and keeps its place in the order.
  private SortedMap<String, List<String>> joinWithRetries(String name, List<String> own)
      throws InterruptedException {
    for (int retries = 0; ; retries++) {
      try {
        return join(name, own);
      } catch (ClientException failure) {
        if (!TransientFailures.includes(failure)) {
          throw failure;
        }
        LOG.warn("waiting for the discovery service problem=\"{}\"", failure.getMessage());
        Thread.sleep(RetryBackoff.millis(FIRST_PAUSE_MILLIS, MAX_PAUSE_MILLIS, retries));
      }
    }
  }

  private SortedMap<String, List<String>> join(String name, List<String> own)
      throws InterruptedException {
    int size = size();
    var value = own.stream().map(url -> name + "=" + url).collect(Collectors.joining(","));
    var key = prefix + "members/" + id(value);
    var found = members();
    if (found.getKvsList().stream().noneMatch(each -> each.getKey().toStringUtf8().equals(key))) {
      requireRoom(found, size);
      var _ = client.kv().put(key, value);
      found = members();
    }
    if (found.getKvsCount() < size) {
      found = await(size, found.getHeader().getRevision());
    }
    var first =
        found.getKvsList().stream()
            .sorted(Comparator.comparingLong(KeyValue::getCreateRevision))
            .limit(size)
            .toList();
    if (first.stream().noneMatch(each -> each.getKey().toStringUtf8().equals(key))) {
      throw full(size);
    }
    return parse(first);
  }

  private int size() {
    var key = prefix + "_config/size";
    var text = client.kv().get(key).map(pair -> pair.getValue().toStringUtf8().strip());
    if (text.isEmpty()) {
      throw refused(
          "the discovery token is unknown: write the number of members first, as  concord put "
              + key
              + " 3");
    }
    if (!text.get().matches("0*[1-9][0-9]{0,3}")) {
      throw refused(
          "the key " + key + " is \"" + text.get() + "\", which is not a number of members");
    }
    return Integer.parseInt(text.get());
  }

  private RangeResponse members() {
    return client.kv().range(RangeRequest.newBuilder().setKey(start()).setRangeEnd(end()).build());
  }

  private ByteString start() {
    return ByteString.copyFromUtf8(prefix + "members/");
  }

  private ByteString end() {
    return ByteString.copyFromUtf8(prefix + "members0");
  }

  /// Waits without a limit, as etcd does: the operator may start the other members much later.
  private RangeResponse await(int size, long revision) throws InterruptedException {
    var request =
        WatchCreateRequest.newBuilder()
            .setKey(start())
            .setRangeEnd(end())
            .setStartRevision(revision + 1)
            .build();
    try (var watcher = client.watch().open(request)) {
      var found = members();
      while (found.getKvsCount() < size) {
        LOG.info("waiting for other members registered={} needed={}", found.getKvsCount(), size);
        var _ = watcher.next();
        found = members();
      }
      return found;
    }
  }

  private static void requireRoom(RangeResponse found, int size) {
    if (found.getKvsCount() >= size) {
      throw full(size);
    }
  }

  private static ConcordException full(int size) {
    return refused(
        "the cluster of this discovery token is complete: it has its "
            + size
            + " members. Use a new token for a new cluster, or --initial-cluster-state=existing to"
            + " join this one");
  }

  private static SortedMap<String, List<String>> parse(List<KeyValue> pairs) {
    var members = new TreeMap<String, List<String>>();
    for (var pair : pairs) {
      for (var part : pair.getValue().toStringUtf8().split(",", -1)) {
        int equals = part.indexOf('=');
        if (equals <= 0) {
          throw refused(
              "the key "
                  + pair.getKey().toStringUtf8()
                  + " is \""
                  + pair.getValue().toStringUtf8()
                  + "\", which is not of the form name=url");
        }
        members
            .computeIfAbsent(part.substring(0, equals).strip(), _ -> new ArrayList<>())
            .add(part.substring(equals + 1).strip());
      }
    }
    if (members.size() < pairs.size()) {
      throw refused(
          "several members registered with the same name: give each its own --name, and use a new"
              + " discovery token");
    }
    return members;
  }

  /// Returns the same id at each start, so that a restarted member finds its own registration.
  private static String id(String value) {
    var id = UUID.nameUUIDFromBytes(value.getBytes(StandardCharsets.UTF_8));
    return Long.toHexString(id.getMostSignificantBits());
  }

  private static ConcordException refused(String why) {
    return new ConcordException(ErrorCode.MEMBER_NOT_FOUND, why);
  }
}
