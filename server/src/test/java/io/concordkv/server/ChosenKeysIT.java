package io.concordkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.Add;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.CommitResponse;
import io.concordkv.proto.v1.CreateKeyspaceRequest;
import io.concordkv.proto.v1.KeyspacesGrpc;
import io.concordkv.proto.v1.Partitioning;
import io.concordkv.proto.v1.StoreGrpc;
import io.concordkv.proto.v1.Write;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The places of chosen keys in sharded keyspaces, and the results of blocks.
final class ChosenKeysIT {
  @TempDir private Path directory;

  private LiveServer server;
  private ManagedChannel channel;
  private int created;
  private String keyspace = "";
  private Channel plain;

  @BeforeEach
  void start() {
    server = LiveServer.open(directory, NodeConfig.DEFAULT, config -> config);
    channel = NettyChannelBuilder.forAddress("127.0.0.1", server.port()).usePlaintext().build();
    plain = channel;
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    server.close();
  }

  private static Channel with(String header, String value, Channel to) {
    var headers = new Metadata();
    if (header.endsWith("-bin")) {
      var name = Metadata.Key.of(header, Metadata.BINARY_BYTE_MARSHALLER);
      headers.put(name, value.getBytes(StandardCharsets.UTF_8));
    } else {
      headers.put(Metadata.Key.of(header, Metadata.ASCII_STRING_MARSHALLER), value);
    }
    return ClientInterceptors.intercept(to, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  /// @param shards 0: an etcd keyspace; otherwise they are by tag
  private void create(int shards) {
    keyspace = "k" + created++;
    var request = CreateKeyspaceRequest.newBuilder().setName(keyspace).setShards(shards);
    if (shards > 0) {
      request.getPartitioningBuilder().setInput(Partitioning.Input.TAG);
    }
    var _ = KeyspacesGrpc.newBlockingStub(channel).create(request.build());
    plain = with("concord-keyspace", keyspace, channel);
  }

  private KVGrpc.KVBlockingStub kv(String key) {
    return KVGrpc.newBlockingStub(with("idempotency-key-bin", key, plain));
  }

  private CommitResponse commit(String key, CommitRequest.Builder request) {
    return StoreGrpc.newBlockingStub(with("idempotency-key-bin", key, plain))
        .keyedCommit(request.build());
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static PutRequest put(String key, String value) {
    return PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value)).build();
  }

  private static CommitRequest.Builder puts(String... keys) {
    var request = CommitRequest.newBuilder();
    for (var key : keys) {
      request.addWrites(Write.newBuilder().setPut(put(key, "")));
    }
    return request;
  }

  private static Write add(String key, long delta) {
    return Write.newBuilder()
        .setAdd(Add.newBuilder().setKey(bytes(key)).setDelta(delta).setMax(5))
        .build();
  }

  private List<Long> versions() {
    var all = RangeRequest.newBuilder().setKey(bytes("\0")).setRangeEnd(bytes("\0")).build();
    return KVGrpc.newBlockingStub(plain).range(all).getKvsList().stream()
        .map(KeyValue::getVersion)
        .toList();
  }

  private static void fails(ErrorCode code, ThrowingCallable call) {
    assertThatThrownBy(call).hasMessageContaining(code.message());
  }

  @Test
  void writes_within_the_tag_of_their_key_store_one_result_in_one_shard() {
    create(8);
    for (int run = 0; run < 2; run++) {
      for (int i = 0; i < 5; i++) {
        var _ = kv("{ann}/put" + i).put(put("{ann}/a" + i, ""));
        var _ = commit("{ann}/commit" + i, puts("{ann}/b" + i, "{ann}/c" + i));
        var added = CommitRequest.newBuilder().addWrites(add("{ann}/d" + i, 1));
        assertThat(commit("{ann}/add" + i, added).getSum()).isOne();
      }
    }
    var _ = commit("{ann}/block", puts("{ann}/e").setOfBlock(true));
    assertThat(versions()).hasSize(21).containsOnly(1L);
    var sizes =
        CompletableFuture.supplyAsync(
            () ->
                server.node().hosted().stream()
                    .map(each -> each.stateMachine().transactions().results().size())
                    .filter(size -> size > 0)
                    .toList(),
            server.node().env().loop()::post);
    assertThat(sizes.join()).containsExactly(16);
    fails(ErrorCode.IDEMPOTENCY_KEY_REUSED, () -> kv("{ann}/put0").put(put("{ann}/a0", "other")));
    fails(ErrorCode.IDEMPOTENCY_KEY_REUSED, () -> kv("{ann}/put0").put(put("{bob}/a0", "")));
    fails(ErrorCode.IDEMPOTENCY_KEY_REUSED, () -> commit("{ann}/commit0", puts("{bob}/b", "c")));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 5})
  void a_rejected_write_can_be_corrected_and_then_owns_its_key(int shards) {
    create(shards);
    var unleased = put("k", "1").toBuilder().setIgnoreLease(true).build();
    fails(ErrorCode.KEY_NOT_FOUND, () -> kv("put").put(unleased));
    var _ = kv("put").put(put("k", "2"));
    fails(ErrorCode.IDEMPOTENCY_KEY_REUSED, () -> kv("put").put(put("k", "3")));

    var single = CommitRequest.newBuilder().addWrites(add("n", 6));
    fails(ErrorCode.OUT_OF_BOUNDS, () -> commit("add", single));
    assertThat(commit("add", single.clone().setWrites(0, add("n", 2))).getSum()).isEqualTo(2);
    fails(ErrorCode.IDEMPOTENCY_KEY_REUSED, () -> commit("add", single));

    fails(ErrorCode.OUT_OF_BOUNDS, () -> commit("job", puts("job/1").addWrites(add("m", 6))));
    var corrected = puts("job/2").addWrites(add("m", 1));
    assertThat(List.of(commit("job", corrected), commit("job", corrected)))
        .allMatch(CommitResponse::getCommitted);
    fails(ErrorCode.IDEMPOTENCY_KEY_REUSED, () -> commit("job", puts("job/3", "job/4")));
    assertThat(versions()).hasSize(4).containsOnly(1L);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 5})
  void a_repeated_block_learns_the_result_of_the_run_that_has_written(int shards) {
    create(shards);
    var longest = bytes("7".repeat(1024));
    var first = puts("a", "b").setOfBlock(true).setResult(longest).setWantsEarlierResult(true);
    fails(
        ErrorCode.REQUEST_TOO_LARGE,
        () -> commit("order", first.clone().setResult(longest.concat(bytes("7")))));
    fails(
        ErrorCode.INVALID_IDEMPOTENCY_KEY, () -> commit("order", first.clone().setOfBlock(false)));
    assertThat(commit("order", first))
        .returns(true, CommitResponse::getCommitted)
        .returns(ByteString.EMPTY, CommitResponse::getEarlierResult);
    for (var again : List.of(puts("c").setResult(bytes("other")), puts())) {
      again.setOfBlock(true);
      fails(ErrorCode.ALREADY_COMMITTED, () -> commit("order", again));
      assertThat(commit("order", again.setWantsEarlierResult(true)))
          .returns(false, CommitResponse::getCommitted)
          .returns(longest, CommitResponse::getEarlierResult);
    }

    var without =
        CommitRequest.newBuilder()
            .addWrites(add("n", 1))
            .setOfBlock(true)
            .setWantsEarlierResult(true);
    assertThat(commit("plain", without).getCommitted()).isTrue();
    fails(ErrorCode.ALREADY_COMMITTED, () -> commit("plain", without));
    assertThat(versions()).hasSize(3).containsOnly(1L);
  }
}
