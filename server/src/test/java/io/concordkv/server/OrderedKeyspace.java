package io.concordkv.server;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceDescriptor.HashInput;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.StoreGrpc;
import io.concordkv.proto.v1.Write;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/// A keyspace with four shards and one order of revisions, as a client of one member sees it.
record OrderedKeyspace(Channel channel) {
  static final RangeRequest ALL =
      RangeRequest.newBuilder().setKey(copyFromUtf8("k")).setRangeEnd(copyFromUtf8("l")).build();

  private static final AtomicLong COMMITS = new AtomicLong();

  static OrderedKeyspace create(LiveServer server, Channel to, String name) throws Exception {
    var created = new CompletableFuture<ShardMap>();
    server
        .node()
        .keyspaces()
        .createOrdered(
            name,
            KeyspaceSettings.DEFAULT.withTransactions(true),
            Partitioning.hashed(HashInput.KEY, 0),
            4,
            Reply.from(created::complete, created::completeExceptionally));
    assertThat(created.get(30, SECONDS).keyspace(name)).isNotNull();
    return at(to, name);
  }

  static OrderedKeyspace at(Channel member, String name) {
    var headers = new Metadata();
    headers.put(Metadata.Key.of("concord-keyspace", Metadata.ASCII_STRING_MARSHALLER), name);
    return new OrderedKeyspace(
        ClientInterceptors.intercept(member, MetadataUtils.newAttachHeadersInterceptor(headers)));
  }

  KVGrpc.KVBlockingStub kv() {
    return KVGrpc.newBlockingStub(channel).withDeadlineAfter(30, SECONDS);
  }

  private static PutRequest.Builder putOf(String key, String value) {
    return PutRequest.newBuilder().setKey(copyFromUtf8(key)).setValue(copyFromUtf8(value));
  }

  /// Returns the revision of the write.
  long put(String key, String value) {
    return kv().put(putOf(key, value).build()).getHeader().getRevision();
  }

  /// Writes all keys in one transaction.
  void commit(List<String> keys, String value) {
    var request =
        CommitRequest.newBuilder()
            .setIdempotencyKey(copyFromUtf8("%016d".formatted(COMMITS.incrementAndGet())));
    keys.forEach(key -> request.addWrites(Write.newBuilder().setPut(putOf(key, value))));
    assertThat(StoreGrpc.newBlockingStub(channel).commit(request.build()).getCommitted()).isTrue();
  }

  /// Reads all keys at `revision`, or at the newest for 0.
  RangeResponse all(long revision) {
    return kv().range(ALL.toBuilder().setRevision(revision).build());
  }
}
