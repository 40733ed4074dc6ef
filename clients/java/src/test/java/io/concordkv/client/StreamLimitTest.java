package io.concordkv.client;

import static io.concordkv.client.ScriptedMember.bytes;
import static io.concordkv.client.ScriptedMember.responding;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.PutResponse;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Writes on a connection whose only stream is in use.
@Timeout(60)
final class StreamLimitTest {
  private static PutRequest put(String key) {
    return PutRequest.newBuilder().setKey(bytes(key)).build();
  }

  @Test
  void a_waiting_put_is_sent_once_or_is_known_to_be_unsent() throws Exception {
    var method = KVGrpc.getPutMethod();
    try (var member = new ScriptedMember(1);
        var calls = new CallRouter(member.options(), unchanged -> {})) {
      var kv = new KvClient(calls);
      var first = kv.putAsync(put("first"));
      var open = member.next(method).call();
      // A member that has just served a call gets no health check, which would wait, too.
      calls.members().get(0).served();
      var patient = kv.putAsync(put("patient"));
      assertThatThrownBy(() -> kv.withCallTimeout(Duration.ofMillis(50)).put(put("impatient")))
          .isInstanceOf(ClientException.Unreachable.class);
      member.on(method, responding(PutResponse.getDefaultInstance()));
      open.respond(PutResponse.getDefaultInstance());
      first.get();
      patient.get();
      kv.put(put("last"));
      assertThat(member.received(method))
          .containsExactly(put("first"), put("patient"), put("last"));
    }
  }
}
