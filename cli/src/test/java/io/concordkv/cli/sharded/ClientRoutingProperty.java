package io.concordkv.cli.sharded;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.base.Bytes;
import io.concordkv.client.internal.shard.ShardTable;
import io.concordkv.mvcc.Span;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.KeyspaceDescriptor.HashInput;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardRouter;
import io.concordkv.proto.v1.Keyspace;
import io.concordkv.proto.v1.Partitioning;
import io.concordkv.proto.v1.Shard;
import io.concordkv.testkit.Gen;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/// Compares the shards that the Java client finds with those of the servers.
final class ClientRoutingProperty {
  private static final byte[] LETTERS = {'a', 'b', '/', '/', '{', '}', 0, (byte) 0xff};

  private static final List<HashInput> INPUTS =
      List.of(HashInput.KEY, HashInput.TAG, HashInput.PATH);

  @Test
  void the_client_finds_the_shards_that_the_servers_find() {
    Gen.check(300, ClientRoutingProperty::compare);
  }

  private static void compare(Gen gen) {
    var input = INPUTS.get(gen.below(INPUTS.size()));
    int pathParts = input == HashInput.PATH ? gen.between(1, 3) : 0;
    var founders = Collections.nCopies(gen.between(1, 100), List.of(1L));
    var map =
        ShardMap.EMPTY.with(
            ShardMap.EMPTY.create(
                "orders",
                KeyspaceSettings.DEFAULT,
                KeyspaceDescriptor.Partitioning.hashed(input, pathParts),
                founders));
    var keyspace = Objects.requireNonNull(map.keyspace("orders"));
    var shards = map.shardsOf(keyspace.id());
    var router = new ShardRouter(keyspace, shards);
    var table = new ShardTable(message(input, pathParts, shards));

    for (int i = 0; i < 100; i++) {
      var key = key(gen);
      assertThat(table.shard(ByteString.copyFrom(key)).getId())
          .as("key %s", new String(key, java.nio.charset.StandardCharsets.ISO_8859_1))
          .isEqualTo(router.shard(Bytes.copyOf(key)).id());
      var end = gen.oneIn(4) ? new byte[1] : gen.oneIn(4) ? new byte[0] : key(gen);
      var span = new Span(Bytes.copyOf(key), Bytes.copyOf(end));
      if (!span.isEmpty()) {
        assertThat(table.shards(ByteString.copyFrom(key), ByteString.copyFrom(end)))
            .extracting(Shard::getId)
            .as("range %s", span)
            .isEqualTo(router.shards(span).stream().map(ShardDescriptor::id).toList());
      }
    }
  }

  private static byte[] key(Gen gen) {
    var key = new byte[gen.between(1, 8)];
    for (int i = 0; i < key.length; i++) {
      key[i] = LETTERS[gen.below(LETTERS.length)];
    }
    return key;
  }

  private static Keyspace message(HashInput input, int pathParts, List<ShardDescriptor> shards) {
    var keyspace = Keyspace.newBuilder();
    keyspace
        .getPartitioningBuilder()
        .setInput(
            switch (input) {
              case KEY -> Partitioning.Input.KEY;
              case TAG -> Partitioning.Input.TAG;
              case PATH -> Partitioning.Input.PATH;
            })
        .setPathParts(pathParts);
    for (var shard : shards) {
      keyspace.addShards(
          Shard.newBuilder()
              .setId(shard.id())
              .setFrom(ByteString.copyFrom(shard.from().toArray()))
              .setTo(ByteString.copyFrom(shard.to().toArray())));
    }
    return keyspace.build();
  }
}
