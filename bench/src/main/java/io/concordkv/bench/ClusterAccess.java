package io.concordkv.bench;

import com.google.protobuf.ByteString;
import io.concordkv.proto.authpb.Permission;
import io.concordkv.proto.etcdserverpb.AuthEnableRequest;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.etcdserverpb.AuthRoleAddRequest;
import io.concordkv.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.concordkv.proto.etcdserverpb.AuthUserAddRequest;
import io.concordkv.proto.etcdserverpb.AuthUserGrantRoleRequest;
import io.concordkv.proto.etcdserverpb.AuthenticateRequest;
import io.grpc.Channel;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/// How clients reach the clusters.
///
/// @param tls with certificates that the nodes sign themselves, also between nodes
/// @param user as a user with a role for all keys
public record ClusterAccess(boolean tls, boolean user) {
  public static final ClusterAccess OPEN = new ClusterAccess(false, false);

  public static final String PASSWORD = "bench";

  /// Parses names like `tls,auth`. No name: [#OPEN].
  static ClusterAccess parse(String names) {
    var chosen = Stream.of(names.split(",", -1)).filter(name -> !name.isEmpty()).toList();
    if (!List.of("tls", "auth").containsAll(chosen)) {
      throw new IllegalArgumentException("WITH must be tls, auth or tls,auth, not " + names);
    }
    return new ClusterAccess(chosen.contains("tls"), chosen.contains("auth"));
  }

  String scheme() {
    return tls ? "https" : "http";
  }

  List<String> flags() {
    return tls ? List.of("--auto-tls", "--peer-auto-tls") : List.of();
  }

  /// Enables authentication. Returns the token of a user that is not root, so that each call needs
  /// the check of a permission.
  static String enableUsers(Channel channel) {
    var auth = AuthGrpc.newBlockingStub(channel);
    for (var name : Arrays.asList("root", "client")) {
      var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
      var _ =
          auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword(PASSWORD).build());
      var _ =
          auth.userGrantRole(
              AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build());
    }
    var all = ByteString.copyFrom(new byte[1]);
    var permission =
        Permission.newBuilder()
            .setPermType(Permission.Type.READWRITE)
            .setKey(all)
            .setRangeEnd(all)
            .build();
    var _ =
        auth.roleGrantPermission(
            AuthRoleGrantPermissionRequest.newBuilder()
                .setName("client")
                .setPerm(permission)
                .build());
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
    return auth.authenticate(
            AuthenticateRequest.newBuilder().setName("client").setPassword(PASSWORD).build())
        .getToken();
  }
}
