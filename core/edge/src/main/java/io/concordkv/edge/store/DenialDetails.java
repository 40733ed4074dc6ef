package io.concordkv.edge.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.keyspace.HostedKeyspaces;
import io.concordkv.mvcc.Span;
import io.concordkv.node.access.AccessControl;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.Principal;
import io.grpc.Status;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Names the user, the keys and the missing permission in `permission denied`.
///
/// A shard reports only the error code, so this member repeats the check with its own copy of the
/// roles. That decides the text, never the access. The text has only the caller's name and parts of
/// its request. Use this class on the node's loop.
///
/// @param users the caller in each keyspace of the request
public record DenialDetails(HostedKeyspaces keyspaces, Map<String, Principal> users) {
  /// Adds the details to a denial of `call`, whose request needs permissions in one keyspace.
  ///
  /// @param sharedUsers identifies the caller, which a sharded keyspace leaves to its shards. It is
  ///   null for an etcd keyspace
  public static void explain(
      UnaryCall<?> call,
      @Nullable AccessControl sharedUsers,
      HostedKeyspaces keyspaces,
      String keyspace,
      List<NeededPermission> needed) {
    call.explainDenial(denial -> {
      if (!isPlainDenial(String.valueOf(denial.getDescription()))) {
        return CompletableFuture.completedFuture(denial);
      }
      var named =
          needed.stream()
              .map(each -> new NeededPermission(keyspace, each.span(), each.write(), each.lease()))
              .toList();
      var explained = new CompletableFuture<Status>();
      Runnable inspect =
          () ->
              keyspaces
                  .local()
                  .loop()
                  .inspect(
                      () ->
                          new DenialDetails(keyspaces, Map.of(keyspace, call.principal()))
                              .addTo(denial, named),
                      Reply.from(explained::complete, _ -> explained.complete(denial)));
      if (sharedUsers == null) {
        inspect.run();
      } else {
        sharedUsers.requireUser(call.handle(_ -> {}, _ -> explained.complete(denial)), inspect);
      }
      return explained.completeOnTimeout(
          denial, StoreGateway.EXPLAIN_MILLIS, TimeUnit.MILLISECONDS);
    });
  }

  /// Whether `text` is a `permission denied` without details.
  public static boolean isPlainDenial(String text) {
    return text.endsWith(ErrorCode.PERMISSION_DENIED.message());
  }

  /// Returns `denial` with the details, or unchanged if this member finds no possible cause.
  ///
  /// @param needed has the full names of keyspaces
  Status addTo(Status denial, List<NeededPermission> needed) {
    var details = details(needed);
    return details == null
        ? denial
        : denial.withDescription(denial.getDescription() + ": " + details);
  }

  private @Nullable String details(List<NeededPermission> needed) {
    NeededPermission unchecked = null;
    NeededPermission leased = null;
    for (var each : needed) {
      var user = user(each);
      if (user.name().isEmpty()) {
        continue;
      }
      var rights = keyspaces.rights(each.keyspace());
      if (rights == null) {
        unchecked = each;
      } else if ((each.write()
              ? rights.writeRefusal(user, each.span())
              : rights.readRefusal(user, each.span()))
          == ErrorCode.PERMISSION_DENIED) {
        return lacks(
            each, (each.write() ? "write" : "read") + " permission for " + keys(each.span()));
      } else if (each.lease() != 0 && rights.auth().rootRefusal(user) != null) {
        leased = each;
      }
    }
    if (unchecked != null) {
      return lacks(unchecked, "a permission for the keys of this request", "may lack");
    }
    return leased == null
        ? null
        : lacks(
            leased,
            "write permission for another key of lease %x".formatted(leased.lease()),
            "may lack");
  }

  private Principal user(NeededPermission needed) {
    return users.getOrDefault(needed.keyspace(), Principal.NOBODY);
  }

  private String lacks(NeededPermission needed, String permission) {
    return lacks(needed, permission, "lacks");
  }

  private String lacks(NeededPermission needed, String permission, String verb) {
    return "user %s %s %s in keyspace %s"
        .formatted(user(needed).name(), verb, permission, needed.keyspace());
  }

  private static String keys(Span span) {
    var first = AddErrors.shown(span.key());
    if (span.single()) {
      return "key " + first;
    } else if (span.equals(Span.prefix(Bytes.EMPTY))) {
      return "all keys";
    } else if (span.equals(Span.prefix(span.key()))) {
      return "prefix " + first;
    }
    return "the keys from "
        + first
        + (span.upper() == null ? " on" : " to " + AddErrors.shown(span.end()));
  }
}
