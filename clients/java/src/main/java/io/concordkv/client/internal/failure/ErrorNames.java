package io.concordkv.client.internal.failure;

import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The names of the errors of members, such as `NO_LEADER`. A member sends the name in a trailer.
/// For etcd, which sends none, and for the reason of a cancelled watch, it is derived from the
/// text.
public final class ErrorNames {
  private static final Metadata.Key<String> TRAILER =
      Metadata.Key.of("concord-error", Metadata.ASCII_STRING_MARSHALLER);

  /// The additions of a transaction over keyspaces, and of a watch that a member cancels.
  private static final Pattern ORIGIN =
      Pattern.compile("^(keyspace [a-z0-9-]+: |rpc error: code = \\w+ desc = )*");

  private static final Pattern SHARD = Pattern.compile("\\bshard \\d");

  /// The names by the beginning of their text.
  private static final List<Map.Entry<String, String>> TEXTS =
      List.of(
          Map.entry("etcdserver: no leader", "NO_LEADER"),
          Map.entry("etcdserver: rpc not supported for learner", "NOT_SUPPORTED_FOR_LEARNER"),
          Map.entry("etcdserver: too many requests", "TOO_MANY_REQUESTS"),
          Map.entry("etcdserver: unhealthy cluster", "UNHEALTHY"),
          Map.entry("etcdserver: re-configuration failed due to not enough", "NOT_ENOUGH_STARTED"),
          Map.entry("etcdserver: mvcc: database space exceeded", "NO_SPACE"),
          Map.entry("etcdserver: mvcc: required revision has been compacted", "COMPACTED"),
          Map.entry("etcdserver: key not found", "KEY_NOT_FOUND"),
          Map.entry("etcdserver: request is too large", "REQUEST_TOO_LARGE"),
          Map.entry("etcdserver: too many operations", "TOO_MANY_OPERATIONS"),
          Map.entry("etcdserver: lease already exists", "LEASE_EXISTS"),
          Map.entry("etcdserver: requested lease not found", "LEASE_NOT_FOUND"),
          Map.entry("etcdserver: permission denied", "PERMISSION_DENIED"),
          Map.entry("etcdserver: authentication is not enabled", "AUTH_NOT_ENABLED"),
          Map.entry("etcdserver: authentication failed", "LOGIN_FAILED"),
          Map.entry("etcdserver: user name is empty", "USER_EMPTY"),
          Map.entry("etcdserver: invalid auth token", "INVALID_AUTH_TOKEN"),
          Map.entry("etcdserver: revision of auth store is old", "AUTH_REVISION_OLD"),
          Map.entry("etcdserver: root user does not have root role", "ROOT_ROLE_NOT_GRANTED"),
          Map.entry("etcdserver: role name already exists", "ROLE_EXISTS"),
          Map.entry("concordkv: this member is a witness", "NOT_SUPPORTED_FOR_WITNESS"),
          Map.entry("concordkv: this member has no replica", "NO_REPLICA_HERE"),
          Map.entry("concordkv: not the primary", "NOT_PRIMARY"),
          Map.entry("concordkv: there is no keyspace of this name", "KEYSPACE_NOT_FOUND"),
          Map.entry("concordkv: the keyspace is being dropped", "KEYSPACE_CLOSING"),
          Map.entry("concordkv: a sharded keyspace does not support", "KEYSPACE_IS_SHARDED"),
          Map.entry("concordkv: the keyspace has no shard with", "SHARD_OF_OTHER_KEYSPACE"),
          Map.entry("concordkv: the shard in the header", "KEY_OF_OTHER_SHARD"),
          Map.entry("concordkv: the shard is being split", "SHARD_IS_SPLIT"));

  private ErrorNames() {}

  /// The name of the failure of a call, or an empty string if it has none.
  public static String of(@Nullable Throwable failure) {
    if (failure == null) {
      return "";
    }
    var sent = sentWith(failure);
    if (sent != null) {
      return sent;
    }
    return ofText(String.valueOf(Status.fromThrowable(failure).getDescription()));
  }

  /// The name of the reason why a member has cancelled a watch, or an empty string if it has none.
  ///
  /// @param oldToken whether the token may have expired: etcd 3.4 then denies the permission
  public static String ofCancelledWatch(WatchResponse message, boolean oldToken) {
    var name = ofText(message.getCancelReason());
    return oldToken && message.getCreated() && name.equals("PERMISSION_DENIED")
        ? "INVALID_AUTH_TOKEN"
        : name;
  }

  private static String ofText(String message) {
    var text = plain(message);
    for (var known : TEXTS) {
      if (text.startsWith(known.getKey())) {
        return known.getValue();
      }
    }
    return "";
  }

  /// Whether the message of `failure` names a shard.
  public static boolean namesShard(Throwable failure) {
    return SHARD.matcher(String.valueOf(failure.getMessage())).find();
  }

  /// Whether a call over several keyspaces has failed in `keyspace`.
  public static boolean isFrom(Throwable failure, String keyspace) {
    return String.valueOf(failure.getMessage()).startsWith("keyspace " + keyspace + ": ");
  }

  /// The name in the trailers of a failure, or null if the member has sent none.
  public static @Nullable String sentWith(Throwable failure) {
    var trailers = Status.trailersFromThrowable(failure);
    return trailers == null ? null : trailers.get(TRAILER);
  }

  /// The trailers of an error that the client raises in place of a member.
  public static Metadata trailers(String name) {
    var trailers = new Metadata();
    trailers.put(TRAILER, name);
    return trailers;
  }

  private static String plain(String text) {
    return ORIGIN.matcher(text).replaceFirst("");
  }
}
