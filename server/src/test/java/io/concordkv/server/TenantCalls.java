package io.concordkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.AuthEnableRequest;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.etcdserverpb.AuthUserAddRequest;
import io.concordkv.proto.etcdserverpb.AuthUserGrantRoleRequest;
import io.concordkv.proto.etcdserverpb.AuthenticateRequest;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.MaintenanceGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.SnapshotRequest;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.ResetRootRequest;
import io.concordkv.proto.v1.StoreGrpc;
import io.concordkv.proto.v1.WatchRangeRequest;
import io.concordkv.proto.v1.WatchRangeResponse;
import io.concordkv.proto.v1.Write;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.util.Iterator;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/// The calls of tests about the access to keyspaces.
public final class TenantCalls {
  static final ByteString KEY = ByteString.copyFromUtf8("k");

  private TenantCalls() {}

  static NettyChannelBuilder channelTo(int port) {
    return NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext();
  }

  static Channel with(String name, String value, Channel to) {
    var header = new Metadata();
    header.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value);
    return ClientInterceptors.intercept(to, MetadataUtils.newAttachHeadersInterceptor(header));
  }

  static ResetRootRequest reset(String name, String password) {
    return ResetRootRequest.newBuilder().setName(name).setPassword(password).build();
  }

  static void addRoot(Channel to, AuthUserAddRequest.Builder user) {
    var auth = AuthGrpc.newBlockingStub(to);
    var _ = auth.userAdd(user.build());
    var _ =
        auth.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser(user.getName()).setRole("root").build());
  }

  static void enableUsers(Channel to, String password) {
    addRoot(to, AuthUserAddRequest.newBuilder().setName("root").setPassword(password));
    var _ = AuthGrpc.newBlockingStub(to).authEnable(AuthEnableRequest.getDefaultInstance());
  }

  static String login(Channel to, String user, String password) {
    var request = AuthenticateRequest.newBuilder().setName(user).setPassword(password).build();
    return AuthGrpc.newBlockingStub(to).authenticate(request).getToken();
  }

  public static void put(Channel to) {
    var _ = KVGrpc.newBlockingStub(to).put(PutRequest.newBuilder().setKey(KEY).build());
  }

  static void commit(Channel to, String keyspace) {
    var key = ByteString.copyFromUtf8(UUID.randomUUID().toString().substring(0, 16));
    var write =
        Write.newBuilder().setKeyspace(keyspace).setPut(PutRequest.newBuilder().setKey(KEY));
    var _ =
        StoreGrpc.newBlockingStub(to)
            .commit(CommitRequest.newBuilder().setIdempotencyKey(key).addWrites(write).build());
  }

  static void save(Channel to) {
    MaintenanceGrpc.newBlockingStub(to)
        .snapshot(SnapshotRequest.getDefaultInstance())
        .forEachRemaining(part -> assertThat(part.getBlob()).isNotEmpty());
  }

  /// Returns a watch of [#KEY] that has begun.
  public static Iterator<WatchRangeResponse> watch(Channel to, String keyspace) {
    var range = KeyRange.newBuilder().setKeyspace(keyspace).setKey(KEY);
    var watch =
        StoreGrpc.newBlockingStub(to)
            .withDeadlineAfter(60, TimeUnit.SECONDS)
            .watch(WatchRangeRequest.newBuilder().setRange(range).build());
    assertThat(watch.next().getEventsList()).isEmpty();
    return watch;
  }
}
