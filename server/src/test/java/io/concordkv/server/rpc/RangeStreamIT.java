package io.concordkv.server.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.server.LiveServer;
import io.grpc.netty.NettyChannelBuilder;
import java.nio.file.Path;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RangeStreamIT {
  @Test
  void a_stream_with_a_sort_target_has_the_answer_of_a_range(@TempDir Path directory)
      throws Exception {
    try (var server = LiveServer.open(directory, NodeConfig.DEFAULT, UnaryOperator.identity())) {
      var channel =
          NettyChannelBuilder.forAddress("127.0.0.1", server.port()).usePlaintext().build();
      try {
        var kv = KVGrpc.newBlockingStub(channel);
        for (int i = 39; i >= 10; i--) {
          var _ = kv.put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k" + i)).build());
        }
        var request =
            RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("k"))
                .setRangeEnd(ByteString.copyFromUtf8("l"))
                .setSortTarget(RangeRequest.SortTarget.MOD)
                .build();
        var merged = merged(kv, request.toBuilder());

        assertThat(merged.getKvsList()).hasSize(30).isEqualTo(kv.range(request).getKvsList());
      } finally {
        channel.shutdownNow();
      }
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {500_000, 4_000_000})
  void large_values_may_follow_small_ones(int maxAnswerBytes, @TempDir Path directory) {
    var mvcc = NodeConfig.DEFAULT.mvcc().withMaxAnswerBytes(maxAnswerBytes);
    var config = NodeConfig.DEFAULT.toBuilder().mvcc(mvcc).build();
    try (var server = LiveServer.open(directory, config, UnaryOperator.identity())) {
      var channel =
          NettyChannelBuilder.forAddress("127.0.0.1", server.port()).usePlaintext().build();
      try {
        var kv = KVGrpc.newBlockingStub(channel);
        long revision = 0;
        for (int i = 0; i < 60; i++) {
          var put =
              PutRequest.newBuilder()
                  .setKey(ByteString.copyFromUtf8("k" + (100 + i)))
                  .setValue(ByteString.copyFrom(new byte[i < 30 ? 1 : 200_000]));
          revision = kv.put(put.build()).getHeader().getRevision();
        }
        var all =
            RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("k"))
                .setRangeEnd(ByteString.copyFromUtf8("l"));
        assertThat(merged(kv, all).getKvsList()).hasSize(60).doesNotHaveDuplicates();

        var delete = DeleteRangeRequest.newBuilder().setKey(all.getKey());
        var _ = kv.deleteRange(delete.setRangeEnd(all.getRangeEnd()).build());
        var past = merged(kv, all.setRevision(revision).setLimit(59));
        assertThat(past.getKvsCount()).isEqualTo(59);
        assertThat(past.getCount()).isEqualTo(60);
        assertThat(past.getMore()).isTrue();
      } finally {
        channel.shutdownNow();
      }
    }
  }

  private static RangeResponse merged(KVGrpc.KVBlockingStub kv, RangeRequest.Builder request) {
    var merged = RangeResponse.newBuilder();
    kv.rangeStream(request.build())
        .forEachRemaining(part -> merged.mergeFrom(part.getRangeResponse()));
    return merged.build();
  }
}
