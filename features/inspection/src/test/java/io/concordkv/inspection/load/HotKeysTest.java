package io.concordkv.inspection.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.google.protobuf.ByteString;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.PutResponse;
import io.concordkv.proto.v1.HotKeysRequest;
import io.concordkv.proto.v1.HotKeysResponse;
import io.concordkv.proto.v1.SlowRequest;
import org.junit.jupiter.api.Test;

/// The estimate of hot keys, and the limits of the records about keys.
final class HotKeysTest {
  private long nanos;
  private final HotKeys hot = new HotKeys(() -> nanos, MemoryBudget.ofHeap(100 << 20));

  private static PutRequest request(String key) {
    return PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
  }

  private void put(String key) {
    hot.add("k", 0, request(key), PutResponse.getDefaultInstance());
  }

  private HotKeysResponse read(long id) {
    return hot.read("k", id, HotKeysRequest.getDefaultInstance());
  }

  @Test
  void a_hot_key_stands_out_among_many_cold_ones() {
    assertThat(read(1).getKeysList()).isEmpty();
    for (int call = 0; call < 50_000; call++) {
      nanos += 100_000;
      put(call % 4 == 0 ? "jobs/hot" : "cold/" + call);
    }
    var answer = read(1);
    assertThat(answer.getKeys(0).getKey().toStringUtf8()).isEqualTo("jobs/hot");
    assertThat(answer.getKeys(0).getWritesPerSecond()).isCloseTo(2500, withinPercentage(30));
    assertThat(answer.getPrefixes(0).getKey().toStringUtf8()).isEqualTo("cold/");
    assertThat(answer.getPrefixes(0).getWritesPerSecond()).isCloseTo(7500, withinPercentage(30));
  }

  @Test
  void a_small_heap_counts_for_two_keyspaces() {
    var _ = read(1);
    put("a");
    for (var other : new String[] {"second", "third"}) {
      nanos++;
      var _ = hot.read(other, 2, HotKeysRequest.getDefaultInstance());
    }
    assertThat(read(1).getKeysList()).isEmpty();
  }

  @Test
  void counting_ends_without_a_client() {
    assertThat(hot.isCounting()).isFalse();
    var _ = read(1);
    assertThat(hot.isCounting()).isTrue();
    nanos += 11_000_000_000L;
    put("a");
    assertThat(hot.isCounting()).isFalse();
  }

  @Test
  void a_later_keyspace_with_the_same_name_sees_no_keys() {
    var _ = read(1);
    put("a");
    assertThat(read(1).getKeysCount()).isOne();
    assertThat(read(2).getKeysList()).isEmpty();
  }

  @Test
  void a_member_keeps_256_slow_requests_with_short_keys() {
    var ring = new SlowRequestRing();
    for (int i = 0; i < 300; i++) {
      ring.add(1, SlowRequest.newBuilder(), request("k".repeat(1000)));
    }
    assertThat(ring.read(1)).hasSize(256).allMatch(slow -> slow.getKey().size() == 256);
    assertThat(ring.read(2)).isEmpty();
  }
}
