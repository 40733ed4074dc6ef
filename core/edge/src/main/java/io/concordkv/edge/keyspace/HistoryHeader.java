package io.concordkv.edge.keyspace;

import io.concordkv.backup.journal.HistoryIds;
import io.concordkv.node.HostedShard;
import io.concordkv.node.table.HistoryTable;
import io.grpc.ForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerMethodDefinition;
import org.jspecify.annotations.Nullable;

/// Names the history of a keyspace in its responses. A client that meets another history must not
/// use its revisions there. Any thread may call it.
public final class HistoryHeader {
  public static final String NAME = "concord-history";

  private static final Metadata.Key<String> KEY =
      Metadata.Key.of(NAME, Metadata.ASCII_STRING_MARSHALLER);

  private final HostedKeyspaces keyspaces;

  /// The ids of the cluster, as the loop has last reported them.
  private volatile HistoryIds ids = HistoryIds.NONE;

  public HistoryHeader(HostedShard defaultShard, HostedKeyspaces keyspaces) {
    this.keyspaces = keyspaces;
    defaultShard.observeHistories(next -> ids = next);
  }

  /// The value for a keyspace or for one of its shards, or null if its history is unknown.
  public @Nullable String of(String name) {
    var map = keyspaces.map();
    var keyspace = map.keyspace(ShardName.parse(name).keyspace());
    long history = keyspace == null ? 0 : HistoryTable.of(ids, map, keyspace.id());
    return history == 0 ? null : HistoryIds.text(history);
  }

  /// Returns `method` with the header. A call that is passed on keeps that of the serving member.
  public <Q, A> ServerMethodDefinition<Q, A> addTo(
      ServerMethodDefinition<Q, A> method, String name) {
    return method.withServerCallHandler((call, headers) ->
        method
            .getServerCallHandler()
            .startCall(
                new ForwardingServerCall.SimpleForwardingServerCall<>(call) {
                  @Override
                  public void sendHeaders(Metadata sent) {
                    var history = of(name);
                    if (history != null && !sent.containsKey(KEY)) {
                      sent.put(KEY, history);
                    }
                    super.sendHeaders(sent);
                  }
                },
                headers));
  }
}
