package io.concordkv.client;

import static io.concordkv.client.ScriptedMember.bytes;
import static io.concordkv.client.ScriptedMember.header;
import static io.concordkv.client.ScriptedMember.responding;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.client.internal.shard.ShardTable;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.PutResponse;
import io.concordkv.proto.v1.Keyspace;
import io.concordkv.proto.v1.KeyspacesGrpc;
import io.concordkv.proto.v1.ListKeyspacesResponse;
import io.concordkv.proto.v1.Partitioning;
import io.concordkv.proto.v1.Shard;
import io.grpc.Status;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Each put applies once, however outdated the client's routes are. A shard of the scripted member
/// refuses a key that it has lost.
@Timeout(60)
final class StaleRoutesProperty {
  private static final List<String> KEYS = List.of("a", "b", "c", "d", "e", "f");
  private static final List<String> REFUSALS =
      List.of("KEY_OF_OTHER_SHARD", "SHARD_IS_SPLIT", "SHARD_OF_OTHER_KEYSPACE");
  private static final Keyspace LISTED =
      Keyspace.newBuilder()
          .setPartitioning(Partitioning.getDefaultInstance())
          .addShards(Shard.newBuilder().setId(1))
          .addShards(Shard.newBuilder().setId(2).setFrom(ByteString.copyFrom(new byte[] {-128})))
          .build();

  private final ScriptedMember member = new ScriptedMember();
  private final ConcordClient client = ConcordClient.open(member.options().withKeyspace("shop"));

  /// The error of each key that has left its listed shard.
  private final Map<ByteString, String> moved = new ConcurrentHashMap<>();

  private final List<PutRequest> applied = new CopyOnWriteArrayList<>();
  private final List<String> shards = new CopyOnWriteArrayList<>();

  @AfterEach
  void close() {
    client.close();
    member.close();
  }

  private void serve(ScriptedMember.Request<PutRequest, PutResponse> put) {
    var shard = put.call().headers.get(ShardRoute.SHARD);
    var refusal = moved.get(put.message().getKey());
    shards.add(shard == null ? "any" : shard);
    if (shard != null && refusal != null) {
      put.call().fail(Status.FAILED_PRECONDITION, refusal);
    } else {
      applied.add(put.message());
      put.call().respond(PutResponse.newBuilder().setHeader(header(applied.size())).build());
    }
  }

  @Test
  void a_put_goes_to_its_listed_shard_and_after_a_refusal_to_any_member() {
    member.server.withHistory();
    member.sharded = true;
    member.on(KVGrpc.getPutMethod(), this::serve);
    member.on(
        KeyspacesGrpc.getListMethod(),
        responding(ListKeyspacesResponse.newBuilder().addKeyspaces(LISTED).build()));
    while (shards.stream().allMatch("any"::equals)) {
      client.kv().put("first", "");
    }
    var table = new ShardTable(LISTED);
    var random = new SplittableRandom(1);
    var seen = new HashSet<List<String>>();
    for (int step = 0; step < 100; step++) {
      var key = bytes(KEYS.get(random.nextInt(KEYS.size())));
      if (random.nextBoolean()) {
        moved.put(key, REFUSALS.get(random.nextInt(REFUSALS.size())));
      } else {
        moved.remove(key);
      }
      applied.clear();
      shards.clear();
      var put = PutRequest.newBuilder().setKey(key).setValue(bytes("v" + step)).build();

      assertThat(client.kv().put(put).getHeader().getRevision()).isEqualTo(1);

      var listed = Long.toString(table.shard(key).getId());
      assertThat(applied).as("step %d", step).containsExactly(put);
      assertThat(shards)
          .as("step %d", step)
          .isEqualTo(moved.containsKey(key) ? List.of(listed, "any") : List.of(listed));
      seen.add(List.copyOf(shards));
    }
    assertThat(seen).hasSize(4);
  }
}
