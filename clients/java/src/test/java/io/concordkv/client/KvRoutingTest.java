package io.concordkv.client;

import static io.concordkv.client.ScriptedMember.bytes;
import static io.concordkv.client.ScriptedMember.failing;
import static io.concordkv.client.ScriptedMember.header;
import static io.concordkv.client.ScriptedMember.page;
import static io.concordkv.client.ScriptedMember.pair;
import static io.concordkv.client.ScriptedMember.responding;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;

import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.RangeResult;
import io.concordkv.proto.v1.ReadRequest;
import io.concordkv.proto.v1.ReadResponse;
import io.concordkv.proto.v1.Shard;
import io.concordkv.proto.v1.StoreGrpc;
import io.concordkv.proto.v1.WatchPosition;
import io.grpc.Metadata;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/// The requests for reads of several keys and for reads with bounded staleness.
final class KvRoutingTest extends ScriptedClient {
  @Test
  void keys_of_several_shards_are_read_at_one_point_in_time() {
    member.on(KVGrpc.getTxnMethod(), failing(Status.FAILED_PRECONDITION, "KEYSPACE_IS_SHARDED"));
    var found = RangeResult.newBuilder().addPairs(pair("b", "2", 5));
    member.on(
        StoreGrpc.getReadMethod(),
        responding(
            ReadResponse.newBuilder()
                .addResults(RangeResult.getDefaultInstance())
                .addResults(found)
                .build()));
    assertThat(client.kv().getTexts(List.of("a", "b", "a"))).containsExactly(entry("b", "2"));
    assertThat(member.received(StoreGrpc.getReadMethod()))
        .flatMap(ReadRequest::getRangesList)
        .map(KeyRange::getKey)
        .containsExactly(bytes("a"), bytes("b"));
  }

  @Test
  void too_many_keys_are_rejected_with_advice() {
    member.on(KVGrpc.getTxnMethod(), failing(Status.INVALID_ARGUMENT, "TOO_MANY_OPERATIONS"));
    member.on(StoreGrpc.getReadMethod(), responding(ReadResponse.getDefaultInstance()));
    assertThatThrownBy(() -> client.kv().getTexts(List.of("a")))
        .isInstanceOf(ClientException.Rejected.class)
        .hasMessageContaining("--max-txn-ops");
  }

  /// A server that ignores the header must serve a linearizable read.
  @Test
  void a_read_with_bounded_staleness_is_never_serializable() throws Exception {
    var request = RangeRequest.newBuilder().setKey(bytes("k")).setSerializable(true).build();
    var response = client.kv().rangeAsync(request, Duration.ofNanos(1_999_999));
    var read = member.next(KVGrpc.getRangeMethod());
    var bound = Metadata.Key.of("concord-max-staleness", Metadata.ASCII_STRING_MARSHALLER);
    assertThat(read.call().headers.get(bound)).isEqualTo("1ms");
    assertThat(read.message().getSerializable()).isFalse();
    read.call().respond(page(7));
    assertThat(response.get()).isEqualTo(page(7));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> client.kv().get("k", Duration.ofMillis(-1)));
  }

  @Test
  void the_scan_of_a_shard_takes_no_page_from_another_cluster() throws Exception {
    var first = RangeResponse.newBuilder().setHeader(header(7).toBuilder().setClusterId(1)).build();
    var other = RangeResponse.newBuilder().setHeader(header(7).toBuilder().setClusterId(2)).build();
    member.on(KVGrpc.getRangeMethod(), responding(first), responding(first), responding(other));
    try (var calls = new CallRouter(member.options(), unchanged -> {})) {
      var route =
          new ShardRoute(
              calls,
              calls.shards(),
              Shard.getDefaultInstance(),
              WatchPosition.getDefaultInstance());
      var reads = route.scanned(calls).reads();
      var request = RangeRequest.getDefaultInstance();
      assertThat(reads.apply(request).get()).isEqualTo(first);
      assertThat(reads.apply(request).get()).isEqualTo(first);
      assertThatThrownBy(reads.apply(request)::get).hasMessageContaining("restart the scan");
    }
  }
}
