package io.concordkv.edge.keyspace;

import io.concordkv.node.cluster.ShardMap;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.grpc.Metadata;
import io.grpc.ServerMethodDefinition;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Leads the reads of Java clients that do not know splits to the whole keyspace, which serves them
/// from the selected shard or from its halves.
///
/// The shard itself would refuse them after its split. Such a client then repeats its call without
/// the shard, and its scan would return the keys of the other shards twice.
public record OlderScans(Supplier<ShardMap> map) {
  private static final Metadata.Key<String> KNOWS_SPLITS = header("concord-splits");
  private static final Metadata.Key<String> AGENT = header("user-agent");

  /// Replaces the header of the shard inside this process.
  private static final Metadata.Key<String> SCANNED = header("concord-scanned-shard");

  private static Metadata.Key<String> header(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }

  /// Whether a call may be a page of such a scan.
  public static boolean includes(String method, Metadata headers) {
    return headers.containsKey(ShardName.KEY)
        && !headers.containsKey(KNOWS_SPLITS)
        && !RequestProxy.isPassed(headers)
        && String.valueOf(headers.get(AGENT)).contains("grpc-java")
        && method.equals(KVGrpc.getRangeMethod().getFullMethodName());
  }

  /// Whether the keyspace can tell what has become of a shard. The map may lack a new one.
  public boolean knows(String keyspace, @Nullable String shard) {
    var latest = map.get();
    var known = latest.keyspace(keyspace);
    long id = id(shard);
    return known != null && known.isSharded() && id > 0 && id < latest.nextShard();
  }

  /// Returns the method of the whole keyspace for such a call.
  public static <Q, A> ServerMethodDefinition<Q, A> lead(ServerMethodDefinition<Q, A> method) {
    return method.withServerCallHandler((call, headers) -> {
      var shard = String.valueOf(headers.get(ShardName.KEY));
      headers.discardAll(ShardName.KEY);
      headers.put(SCANNED, shard);
      return method.getServerCallHandler().startCall(call, headers);
    });
  }

  /// The shard that a call to the whole keyspace has selected; 0: none.
  public static long shard(Metadata headers) {
    return id(headers.get(SCANNED));
  }

  private static long id(@Nullable String shard) {
    return shard != null && shard.matches("[1-9][0-9]{0,17}") ? Long.parseLong(shard) : 0;
  }
}
