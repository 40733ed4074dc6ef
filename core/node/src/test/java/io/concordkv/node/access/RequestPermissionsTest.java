package io.concordkv.node.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.AsUser;
import io.concordkv.node.HostedShard;
import io.concordkv.node.Node;
import io.concordkv.node.TestNodes;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.Header;
import io.concordkv.node.api.LeaseState;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.auth.AuthRole;
import io.concordkv.node.auth.PasswordHash;
import io.concordkv.node.auth.RolePermission;
import io.concordkv.node.cluster.KeyspaceDescriptor.HashInput;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardRouter;
import io.concordkv.node.cluster.ShardedLeaseIds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Sends each request with each combination of rights for two keys. In the sharded keyspace, the
/// first key is in the home shard of its lease, and the second one in another shard.
final class RequestPermissionsTest {
  private static final String SHARDED = "orders";
  private static final int READ = 1;
  private static final int WRITE = 2;

  private final TestNodes nodes = TestNodes.found(3, NodeConfig.DEFAULT);
  private final Node node = nodes.follower().node();
  private final Caller root = AsUser.certificate("root");
  private final Caller ann = AsUser.certificate("ann");
  private final List<Bytes> keys = new ArrayList<>();
  private final List<HostedShard> shards = new ArrayList<>();
  private String keyspace = AuthRole.OWN_KEYSPACE;
  private long lease = 7;

  private <T> @Nullable ErrorCode refusal(Caller caller, Consumer<Reply<T>> request) {
    return refusal(nodes, caller, request);
  }

  /// Sends a request, and returns the reason of its refusal, or null if it has succeeded.
  static <T> @Nullable ErrorCode refusal(
      TestNodes nodes, Caller caller, Consumer<Reply<T>> request) {
    var ends = new ArrayList<Optional<ErrorCode>>();
    request.accept(
        new AsUser<>(
            Reply.from(_ -> ends.add(Optional.empty()), why -> ends.add(Optional.of(why.code()))),
            caller));
    nodes.until("it is answered", () -> !ends.isEmpty());
    return ends.getFirst().orElse(null);
  }

  private void change(AuthChange change) {
    assertThat(
            this.<Header>refusal(
                root, reply -> node.defaultShard().accounts().change(change, reply)))
        .isNull();
  }

  private void createSharded() {
    keyspace = SHARDED;
    lease = ShardedLeaseIds.of(0);
    var hashed = Partitioning.hashed(HashInput.KEY, 0);
    var _ =
        this.<ShardMap>refusal(
            Caller.CLUSTER,
            reply -> node.keyspaces().create(SHARDED, KeyspaceSettings.DEFAULT, hashed, 2, reply));
    nodes.simulation.runFor(Duration.ofSeconds(3));
    var map = node.defaultShard().stateMachine().shardMap();
    var created = Objects.requireNonNull(map.keyspace(SHARDED));
    var router = new ShardRouter(created, map.shardsOf(created.id()));
    for (int i = 0; keys.size() < 2; i++) {
      var key = Bytes.of("k" + i);
      long shard = router.shard(key).id();
      if ((shard == router.home(lease).id()) == keys.isEmpty()) {
        keys.add(key);
        shards.add(Objects.requireNonNull(node.hosted(shard)));
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_request_needs_its_rights_for_each_of_its_keys_and_changes_nothing_without_them(
      boolean sharded) {
    if (sharded) {
      createSharded();
    } else {
      keys.addAll(List.of(Bytes.of("a"), Bytes.of("b")));
      shards.addAll(List.of(node.defaultShard(), node.defaultShard()));
    }
    // This lease has no keys, and comes first in a list.
    nodes.<Result>ask(reply -> shards.getFirst().grantLease(1, 600, reply));
    change(new AuthChange.ResetRoot(PasswordHash.NONE));
    change(new AuthChange.AddUser("ann", PasswordHash.NONE, true));
    change(new AuthChange.AddRole("r"));
    // The most rights come first, so that a remainder of them would show.
    for (int both = 15; both >= 0; both--) {
      int first = both / 4;
      int second = both % 4;
      change(new AuthChange.DeleteRole("r"));
      change(new AuthChange.AddRole("r"));
      grant(keys.getFirst(), first);
      grant(keys.getLast(), second);
      attachKeys();
      checkKey(0);
      change(new AuthChange.GrantRole("ann", "r"));
      checkKey(second);
      checkAdmission(first | second);
      attachKeys();
      checkLease(first, second, sharded);
    }
  }

  private void grant(Bytes key, int rights) {
    if (rights != 0) {
      var grant = new AuthChange.GrantPermission("r", new RolePermission(rights - 1, Span.of(key)));
      change(keyspace.isEmpty() ? grant : new AuthChange.GrantIn(keyspace, grant));
    }
  }

  private static Operation.Put put(Bytes key, long lease, boolean previous) {
    return new Operation.Put(key, Bytes.of("v"), lease, previous, false, false);
  }

  private void attachKeys() {
    var _ =
        this.<Answer<Result>>refusal(
            root, reply -> shards.getFirst().grantLease(lease, 600, reply));
    for (int i = 0; i < 2; i++) {
      var put = put(keys.get(i), lease, false);
      var shard = shards.get(i);
      assertThat(this.<Answer<Result>>refusal(root, reply -> shard.write(put, reply))).isNull();
    }
  }

  private List<Long> revisions() {
    return shards.stream().map(shard -> shard.stateMachine().store().revision()).toList();
  }

  private <T> void check(String name, int held, int needed, Consumer<Reply<T>> request) {
    var before = revisions();
    assertThat(refusal(AsUser.token("invalid"), request))
        .as(name)
        .isEqualTo(ErrorCode.INVALID_AUTH_TOKEN);
    if (needed != 0) {
      assertThat(refusal(Caller.NOBODY, request)).as(name).isEqualTo(ErrorCode.USER_EMPTY);
    }
    boolean permitted = (held & needed) == needed;
    assertThat(refusal(ann, request))
        .as("%s with the rights %d", name, held)
        .isEqualTo(permitted ? null : ErrorCode.PERMISSION_DENIED);
    if (!permitted) {
      assertThat(revisions()).as(name).isEqualTo(before);
    }
  }

  private void checkWrite(int held, int needed, HostedShard shard, Mutation change) {
    this.<Answer<Result>>check(
        change.toString(), held, needed, reply -> shard.write(change, reply));
  }

  private void checkKey(int held) {
    var shard = shards.getLast();
    var key = keys.getLast();
    var span = Span.of(key);
    var query = RangeQuery.of(span);
    var read =
        new Operation.GuardedCommit(List.of(), List.of(new Operation.Range(query)), List.of());
    var write = new Operation.GuardedCommit(List.of(), List.of(), List.of(put(key, 0, false)));
    for (boolean serializable : List.of(false, true)) {
      this.<Answer<Result.Ranged>>check(
          "range", held, READ, reply -> shard.range(query, serializable, reply));
    }
    this.<Answer<Result>>check("read", held, READ, reply -> shard.readSerializable(read, reply));
    this.<Boolean>check("check", held, WRITE, reply -> shard.checkPermission(write, reply));
    checkWrite(held, READ, shard, read);
    checkWrite(held, WRITE, shard, write);
    checkWrite(held, WRITE, shard, put(key, 0, false));
    checkWrite(held, READ | WRITE, shard, put(key, 0, true));
    checkWrite(held, WRITE, shard, new Operation.DeleteRange(span, false));
    checkWrite(held, READ | WRITE, shard, new Operation.DeleteRange(span, true));
    assertThat(shard.guard().watchRefusal(span, ann) == null).isEqualTo((held & READ) != 0);
    assertThat(shard.guard().watchRefusal(span, AsUser.token("invalid"))).isNotNull();
    assertThat(shard.guard().keysRefusal(List.of(key), ann) == null).isEqualTo((held & READ) != 0);
    if (keyspace.isEmpty()) {
      var access = shard.access();
      this.<Boolean>check(
          "write", held, WRITE, reply -> access.requireWrite(span, reply, () -> reply.done(true)));
    }
  }

  private void checkAdmission(int held) {
    var access = node.defaultShard().access();
    this.<Boolean>check(
        "root", 0, WRITE, reply -> access.requireRoot(reply, () -> reply.done(true)));
    this.<Boolean>check(
        "latest root", 0, WRITE, reply -> access.requireLatestRoot(reply, () -> reply.done(true)));
    this.<Boolean>check(
        "user", READ, READ, reply -> access.requireUser(reply, () -> reply.done(true)));
    for (boolean writes : List.of(false, true)) {
      this.<Boolean>check(
          "entry",
          held == 0 ? 0 : held | READ,
          writes ? WRITE : READ,
          reply -> access.requirePermissionIn(keyspace, writes, reply, () -> reply.done(true)));
    }
  }

  /// Only a revocation asks the other shards about their keys.
  private void checkLease(int first, int second, boolean sharded) {
    var home = shards.getFirst();
    int inHome = sharded ? first : first & second;
    this.<Answer<Long>>check("renewal", inHome, WRITE, reply -> home.keepAlive(lease, reply));
    this.<Answer<LeaseState>>check(
        "time", READ, READ, reply -> home.timeToLive(lease, false, reply));
    this.<Answer<LeaseState>>check(
        "keys", inHome, READ, reply -> home.timeToLive(lease, true, reply));
    this.<Answer<List<Long>>>check("list", inHome, READ, home::leases);
    checkWrite(inHome, WRITE, home, put(keys.getFirst(), lease, false));
    checkWrite(first & second, WRITE, home, new Mutation.RevokeLease(lease));
    for (int i = 0; i < 2; i++) {
      assertThat(shards.get(i).stateMachine().store().count(Span.of(keys.get(i))))
          .isEqualTo((first & second & WRITE) == 0 ? 1 : 0);
    }
  }
}
