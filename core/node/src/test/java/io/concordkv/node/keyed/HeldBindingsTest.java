package io.concordkv.node.keyed;

import static io.concordkv.base.ErrorCode.IDEMPOTENCY_KEY_REUSED;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Result;
import io.concordkv.node.HostedShard;
import io.concordkv.node.TestNodes;
import io.concordkv.node.api.IdempotencyKey;
import io.concordkv.node.api.MemberRules;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceDescriptor.HashInput;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.command.ArchiveResults;
import io.concordkv.node.command.BindingHolder;
import io.concordkv.node.command.FinalizeUpgrade;
import io.concordkv.node.command.WriteKey;
import io.concordkv.node.intent.HeldBinding;
import io.concordkv.node.protocol.ClusterFeature;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// A chosen key is free exactly while no request holds its binding.
final class HeldBindingsTest {
  private static final Operation.GuardedCommit NO_CHANGE =
      new Operation.GuardedCommit(List.of(), List.of(), List.of());

  private static final int FIRST = WriteKey.fingerprint(16);
  private static final int OTHER = WriteKey.fingerprint(32);

  private TestNodes nodes = TestNodes.found(3, NodeConfig.DEFAULT, 64 << 20);

  /// The member that gets the next request.
  private String member = "n0";

  /// The home shard of the key, or 0 for the default keyspace.
  private long home;

  private HostedShard shard() {
    var node = nodes.one(member).node();
    return home == 0 ? node.defaultShard() : Objects.requireNonNull(node.hosted(home));
  }

  private List<Long> shardsOf(String keyspace) {
    var map = nodes.one(member).node().defaultShard().stateMachine().shardMap();
    return map.shardsOf(Objects.requireNonNull(map.keyspace(keyspace)).id()).stream()
        .map(ShardDescriptor::id)
        .toList();
  }

  private KeyedCaller start(int fingerprint, @Nullable BindingHolder holder, long ageMillis) {
    var key = IdempotencyKey.parse(Bytes.of("order"), ageMillis).binding(fingerprint, holder);
    return new KeyedCaller(key).send(shard(), NO_CHANGE);
  }

  private boolean succeeds(KeyedCaller request) {
    var outcome = request.await(nodes);
    assertThat(outcome instanceof Result || outcome == IDEMPOTENCY_KEY_REUSED)
        .as("%s", outcome)
        .isTrue();
    return outcome instanceof Result;
  }

  private boolean binds(int fingerprint, long holder) {
    return succeeds(start(fingerprint, new BindingHolder(holder, false), IdempotencyKey.FIRST));
  }

  private void release(int fingerprint, long holder) {
    var _ = start(fingerprint, new BindingHolder(holder, true), IdempotencyKey.FIRST).await(nodes);
  }

  private void archive() {
    TestNodes.submitWithoutGate(
        nodes.leader().node().defaultShard(),
        new ArchiveResults(Long.MAX_VALUE, true, 0, Long.MAX_VALUE));
    nodes.until(
        "all are archived", () -> shard().stateMachine().transactions().results().size() == 0);
  }

  @Test
  void requests_at_all_members_match_a_model_despite_restarts_and_the_archive() {
    var random = new SplittableRandom(1);
    Map<Long, Integer> holders = new HashMap<>();
    var ended = new ArrayList<Long>(List.of(-1L));
    int changes = 0;
    int last = FIRST;
    for (long request = 1; request <= 400; request++) {
      member = "n" + random.nextInt(3);
      int fingerprint = random.nextBoolean() ? FIRST : OTHER;
      int step = random.nextInt(40);
      if (step < 16) {
        boolean free = holders.isEmpty() || holders.containsValue(fingerprint);
        assertThat(binds(fingerprint, request)).as("request %d", request).isEqualTo(free);
        if (free) {
          holders.put(request, fingerprint);
          changes += fingerprint == last ? 0 : 1;
          last = fingerprint;
        }
      } else if (step < 32 && !holders.isEmpty()) {
        long holder = List.copyOf(holders.keySet()).get(random.nextInt(holders.size()));
        release(last, holder);
        holders.remove(holder);
        ended.add(holder);
      } else if (step < 36) {
        release(fingerprint, ended.get(random.nextInt(ended.size())));
      } else if (step < 39) {
        archive();
      } else {
        nodes.kill(member);
        nodes.start(member);
        nodes.settle();
      }
    }
    assertThat(changes).isGreaterThan(10);
  }

  @Test
  void of_two_concurrent_writes_after_a_release_one_gets_the_key() {
    assertThat(binds(FIRST, 1)).isTrue();
    release(FIRST, 1);
    var late = start(FIRST, new BindingHolder(2, false), IdempotencyKey.FIRST);
    var corrected = start(OTHER, new BindingHolder(3, false), IdempotencyKey.FIRST);
    assertThat(succeeds(late)).isNotEqualTo(succeeds(corrected));
  }

  @Test
  void the_halves_of_a_split_know_the_holders() {
    var node = nodes.one(member).node();
    var byTag = Partitioning.hashed(HashInput.TAG, 0);
    node.keyspaces()
        .create("parts", KeyspaceSettings.DEFAULT, byTag, 1, Reply.ofCluster(_ -> {}, _ -> {}));
    nodes.simulation.runFor(Duration.ofSeconds(3));
    home = shardsOf("parts").getFirst();
    assertThat(binds(FIRST, 1) && binds(FIRST, 2)).isTrue();
    node.splits().begin(home, Reply.ofCluster(_ -> {}, _ -> {}));
    nodes.simulation.runFor(Duration.ofSeconds(15));
    assertThat(shardsOf("parts")).hasSize(2);
    for (long half : shardsOf("parts")) {
      home = half;
      release(FIRST, 1);
      assertThat(binds(OTHER, 3)).isFalse();
      release(FIRST, 2);
      assertThat(binds(OTHER, 3)).isTrue();
    }
  }

  @Test
  void a_binding_without_a_holder_is_permanent() {
    assertThat(binds(FIRST, 1)).isTrue();
    assertThat(succeeds(start(FIRST, null, IdempotencyKey.FIRST))).isTrue();
    assertThat(binds(FIRST, 2)).isTrue();
    release(FIRST, 1);
    release(FIRST, 2);
    assertThat(binds(OTHER, 3)).isFalse();
  }

  @Test
  void too_many_holders_make_the_binding_permanent() {
    for (int holder = 0; holder <= HeldBinding.MAX_HOLDERS; holder++) {
      assertThat(binds(FIRST, holder)).isTrue();
    }
    for (int holder = 0; holder <= HeldBinding.MAX_HOLDERS; holder++) {
      release(FIRST, holder);
    }
    assertThat(binds(OTHER, -1)).isFalse();
  }

  @Test
  void a_write_whose_resent_request_was_rejected_as_a_reuse_never_gets_the_key() {
    assertThat(binds(OTHER, 1)).isTrue();
    assertThat(succeeds(start(FIRST, new BindingHolder(2, false), 100))).isFalse();
    release(OTHER, 1);
    assertThat(binds(FIRST, 3)).as("its late first request").isFalse();
  }

  @Test
  void until_the_upgrade_is_finalized_each_binding_is_permanent() {
    var rules = new MemberRules(true, 1, 0, MemberRules.REPLACE_AFTER, null, 0, false);
    nodes = TestNodes.of(1, NodeConfig.builder().members(rules).build());
    nodes.startUpgraded("n0");
    nodes.settle();
    nodes.leader().submitWithoutGate(new FinalizeUpgrade(ClusterFeature.CALL_FRAMES));
    nodes.simulation.runFor(Duration.ofSeconds(1));
    assertThat(succeeds(start(FIRST, new BindingHolder(1, false), 100))).isTrue();
    release(FIRST, 1);
    assertThat(binds(OTHER, 2)).isFalse();
  }
}
