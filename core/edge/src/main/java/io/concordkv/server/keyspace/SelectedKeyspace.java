package io.concordkv.server.keyspace;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/// The headers [KeyspaceSelector#HEADER] and [ShardName#HEADER] of a call.
///
/// An instance puts them into the context of a call, for a server whose lookup of methods gets no
/// headers. The ports of a member do not need it.
public final class SelectedKeyspace extends ServerStreamTracer.Factory {
  static final Metadata.Key<String> HEADER =
      Metadata.Key.of(KeyspaceSelector.HEADER, Metadata.ASCII_STRING_MARSHALLER);

  private static final Context.Key<String> NAME = Context.key(KeyspaceSelector.HEADER);
  private static final Context.Key<String> SHARD = Context.key(ShardName.HEADER);
  private static final Context.Key<Boolean> OLDER_SCAN =
      Context.keyWithDefault("older-scan", false);

  private final ServerStreamTracer.Factory inner;

  /// @deprecated use [#keyspace], [#shard] and [OlderScans#includes]
  @Deprecated
  public SelectedKeyspace(ServerStreamTracer.Factory inner) {
    this.inner = inner;
  }

  /// The value of the header for keyspaces; null if there is none.
  public static @Nullable String keyspace(Metadata headers) {
    return value(headers, HEADER);
  }

  /// Adds the header for keyspaces to a call that has none.
  public static void select(Metadata headers, String keyspace) {
    headers.put(HEADER, keyspace);
  }

  /// Prepares the headers of a call for a new request to its whole keyspace, which this member may
  /// forward even if the call has used up its hops.
  public static void reselect(Metadata headers) {
    headers.discardAll(ShardName.KEY);
    headers.discardAll(RequestProxy.PASSED);
    headers.discardAll(RequestProxy.PASSED_TWICE);
  }

  /// The value of the header for shards; null if there is none.
  public static @Nullable String shard(Metadata headers) {
    return value(headers, ShardName.KEY);
  }

  /// The value of the header of the current call; null if it has none.
  ///
  /// @deprecated use [#keyspace]
  @Deprecated
  public static @Nullable String ofCurrentCall() {
    return NAME.get();
  }

  /// The value of the header for shards of the current call; null if it has none.
  ///
  /// @deprecated use [#shard]
  @Deprecated
  public static @Nullable String shardOfCurrentCall() {
    return SHARD.get();
  }

  /// Whether the current call may be a page of one of the [OlderScans].
  ///
  /// @deprecated use [OlderScans#includes]
  @Deprecated
  public static boolean isOlderScan() {
    return OLDER_SCAN.get();
  }

  @Override
  public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
    var tracer = inner.newServerStreamTracer(method, headers);
    return headers.containsKey(HEADER) || headers.containsKey(ShardName.KEY)
        ? new Named(
            tracer,
            value(headers, HEADER),
            value(headers, ShardName.KEY),
            OlderScans.includes(method, headers))
        : tracer;
  }

  /// Several values give an invalid name. A proxy may have added one to that of the client.
  private static @Nullable String value(Metadata headers, Metadata.Key<String> header) {
    var values = headers.getAll(header);
    return values == null ? null : String.join(",", values);
  }

  private static final class Named extends ServerStreamTracer {
    private final ServerStreamTracer inner;
    private final @Nullable String name;
    private final @Nullable String shard;
    private final boolean olderScan;

    Named(
        ServerStreamTracer inner,
        @Nullable String name,
        @Nullable String shard,
        boolean olderScan) {
      this.inner = inner;
      this.name = name;
      this.shard = shard;
      this.olderScan = olderScan;
    }

    @Override
    public Context filterContext(Context context) {
      return inner
          .filterContext(context)
          .withValues(NAME, name, SHARD, shard, OLDER_SCAN, olderScan);
    }

    @Override
    public void serverCallStarted(ServerCallInfo<?, ?> call) {
      inner.serverCallStarted(call);
    }

    @Override
    public void inboundMessageRead(int number, long wireBytes, long bytes) {
      inner.inboundMessageRead(number, wireBytes, bytes);
    }

    @Override
    public void outboundMessageSent(int number, long wireBytes, long bytes) {
      inner.outboundMessageSent(number, wireBytes, bytes);
    }

    @Override
    public void streamClosed(Status status) {
      inner.streamClosed(status);
    }
  }
}
