package io.concordkv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.google.protobuf.ByteString;
import io.concordkv.client.internal.text.Utf8Text;
import io.concordkv.client.kv.KvBatch;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

class InvalidTextTest {
  private static final String WHOLE = "u/😀";
  private static final String CUT = WHOLE.substring(0, 3);

  @Test
  void a_whole_surrogate_pair_is_encoded() {
    assertThat(Utf8Text.encode(WHOLE)).isEqualTo(ByteString.copyFromUtf8(WHOLE));
  }

  @Test
  void half_a_surrogate_pair_is_rejected_in_keys_values_and_names() {
    try (var member = new ScriptedMember();
        var client = ConcordClient.open(member.options())) {
      var kv = client.kv();
      List<ThrowingCallable> calls =
          List.of(
              () -> kv.put(CUT, "v"),
              () -> kv.put("k", CUT),
              () -> kv.put("k", "u/" + WHOLE.substring(3) + "x"),
              () -> kv.getText(CUT),
              () -> kv.delete(CUT),
              () -> kv.add(CUT, 1),
              () -> kv.putAll(Map.of("k", "v", CUT, "v")),
              () -> kv.withIdempotencyKey(CUT),
              () -> new KvBatch().put(CUT, "v"),
              () -> PrefixRange.of(CUT),
              () -> client.watch().key(CUT),
              () -> client.index(CUT).drop(),
              () -> member.options().withUser("ann", CUT));
      for (var call : calls) {
        assertThatIllegalArgumentException()
            .isThrownBy(call)
            .withMessageContaining("half a surrogate pair at index 2");
      }
      assertThat(member.received(KVGrpc.getPutMethod())).isEmpty();
    }
  }
}
