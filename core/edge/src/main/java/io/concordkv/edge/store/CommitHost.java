package io.concordkv.edge.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.keyspace.HostedKeyspaces;
import io.concordkv.edge.wire.ByteStrings;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.transaction.CheckedCommit;
import io.concordkv.node.transaction.ExpiringCommit;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.LeaseRevokeRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.grpc.Status;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Serves a [CheckedCommit] and an [ExpiringCommit]. It calls with the permissions of the commit's
/// user, which an add needs anyway, and also shards without a replica on this member.
record CommitHost(HostedKeyspaces keyspaces, KeyspaceCalls calls) implements ExpiringCommit.Host {
  private static final String DROPPED = "its keyspace was dropped";

  @Override
  public ShardMap map() {
    return keyspaces.local().map();
  }

  @Override
  public long nanos() {
    return System.nanoTime();
  }

  @Override
  public Bytes newKey() {
    return StoreGateway.newKey();
  }

  @Override
  public void read(
      CheckedCommit.StoredKey key, Consumer<@Nullable Bytes> found, Consumer<String> failed) {
    var keyspace = keyspaces.map().keyspace(key.keyspace());
    if (keyspace == null) {
      failed.accept(DROPPED);
      return;
    }
    calls
        .separate(status -> failed.accept(String.valueOf(status.getDescription())))
        .call(
            keyspace.name(),
            keyspace.isSharded() ? key.shard() : ShardQueries.ONLY,
            KVGrpc.getRangeMethod(),
            RangeRequest.newBuilder()
                .setKey(ByteStrings.of(key.key()))
                .setRevision(key.revision())
                .build(),
            range -> {
              // A new keyspace of the same name may have responded.
              if (keyspaces.map().keyspace(key.keyspace()) == null) {
                failed.accept(DROPPED);
              } else {
                found.accept(
                    range.getKvsCount() == 0 ? null : ByteStrings.of(range.getKvs(0).getValue()));
              }
            });
  }

  @Override
  public void exists(ExpiringCommit.AddedKey key, Consumer<Boolean> found) {
    var keyspace = keyspaces.map().keyspace(key.keyspace());
    if (keyspace == null) {
      found.accept(false);
      return;
    }
    calls
        .separate(_ -> found.accept(false))
        .call(
            keyspace.name(),
            ShardQueries.ONLY,
            KVGrpc.getRangeMethod(),
            RangeRequest.newBuilder().setKey(ByteStrings.of(key.key())).setCountOnly(true).build(),
            range -> found.accept(range.getCount() > 0));
  }

  @Override
  public void grant(
      ExpiringCommit.AddedKey key,
      long ttlSeconds,
      LongConsumer granted,
      Consumer<ConcordException> failed) {
    var keyspace = keyspaces.map().keyspace(key.keyspace());
    if (keyspace == null) {
      failed.accept(new ConcordException(ErrorCode.KEYSPACE_NOT_FOUND));
    } else {
      calls
          .separate(status -> failed.accept(error(status)))
          .grant(keyspace.name(), key.key(), ttlSeconds, granted);
    }
  }

  @Override
  public void revoke(ExpiringCommit.AddedKey key, long lease, Runnable ended) {
    var keyspace = keyspaces.map().keyspace(key.keyspace());
    if (keyspace == null) {
      ended.run();
      return;
    }
    calls
        .separate(_ -> ended.run())
        .call(
            keyspace.name(),
            ShardQueries.ONLY,
            LeaseGrpc.getLeaseRevokeMethod(),
            LeaseRevokeRequest.newBuilder().setID(lease).build(),
            _ -> ended.run());
  }

  private static ConcordException error(Status status) {
    var code = Objects.requireNonNullElse(ErrorStatuses.codeOf(status), ErrorCode.UNHEALTHY);
    return new ConcordException(
        code, code.message() + ": the lease of an add was not granted: " + status.getDescription());
  }
}
