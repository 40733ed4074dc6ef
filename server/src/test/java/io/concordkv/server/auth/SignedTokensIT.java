package io.concordkv.server.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.edge.auth.AuthOptions;
import io.concordkv.edge.auth.JwtTokens;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.proto.etcdserverpb.AuthEnableRequest;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.etcdserverpb.AuthUserAddRequest;
import io.concordkv.proto.etcdserverpb.AuthUserGrantRoleRequest;
import io.concordkv.proto.etcdserverpb.AuthUserListRequest;
import io.concordkv.proto.etcdserverpb.AuthenticateRequest;
import io.concordkv.proto.v1.CreateKeyspaceRequest;
import io.concordkv.proto.v1.DropKeyspaceRequest;
import io.concordkv.proto.v1.KeyspacesGrpc;
import io.concordkv.server.LiveServer;
import io.grpc.Channel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SignedTokensIT {
  private static final Duration TTL = Duration.ofMinutes(5);

  private static AuthGrpc.AuthBlockingStub ofB(Channel channel, String token) {
    var headers = new Metadata();
    headers.put(Metadata.Key.of("concord-keyspace", Metadata.ASCII_STRING_MARSHALLER), "b");
    if (!token.isEmpty()) {
      headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
    }
    return AuthGrpc.newBlockingStub(channel)
        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
        .withDeadlineAfter(1, TimeUnit.MINUTES);
  }

  /// Returns a token of the user `root`.
  private static String createB(Channel channel, String password) {
    var _ =
        KeyspacesGrpc.newBlockingStub(channel)
            .create(CreateKeyspaceRequest.newBuilder().setName("b").build());
    var auth = ofB(channel, "");
    var _ =
        auth.userAdd(AuthUserAddRequest.newBuilder().setName("root").setPassword(password).build());
    var _ =
        auth.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
    return auth.authenticate(
            AuthenticateRequest.newBuilder().setName("root").setPassword(password).build())
        .getToken();
  }

  private static List<String> users(Channel channel, String token) {
    return ofB(channel, token).userList(AuthUserListRequest.getDefaultInstance()).getUsersList();
  }

  /// Returns a token as an earlier release issues it, without the id of the keyspace.
  private static String withoutId(String secret, Duration fromNow) {
    var clock = InstantSource.offset(InstantSource.system(), fromNow);
    return Objects.requireNonNull(
        new JwtTokens("HS256", secret, "", TTL, clock).ofKeyspace("b").issue("root", 3));
  }

  @Test
  void a_token_ends_with_its_keyspace(@TempDir Path data, @TempDir Path keys) throws IOException {
    var secret = Files.writeString(keys.resolve("secret"), "s".repeat(32)).toString();
    var auth =
        new AuthOptions(
            4,
            TTL,
            new JwtTokens("HS256", secret, "", TTL, InstantSource.system()),
            Map.of(),
            false);
    try (var server = LiveServer.open(data, NodeConfig.DEFAULT, config -> config.auth(auth))) {
      var channel =
          NettyChannelBuilder.forAddress("127.0.0.1", server.port()).usePlaintext().build();
      try {
        var old = List.of(createB(channel, "first"), withoutId(secret, Duration.ofSeconds(-10)));
        old.forEach(token -> assertThat(users(channel, token)).containsExactly("root"));

        var _ =
            KeyspacesGrpc.newBlockingStub(channel)
                .drop(DropKeyspaceRequest.newBuilder().setName("b").build());
        var fresh = List.of(createB(channel, "second"), withoutId(secret, Duration.ofSeconds(1)));

        fresh.forEach(token -> assertThat(users(channel, token)).containsExactly("root"));
        for (var token : old) {
          assertThatThrownBy(() -> users(channel, token))
              .hasMessageContaining("invalid auth token");
        }
      } finally {
        channel.shutdownNow();
      }
    }
  }
}
