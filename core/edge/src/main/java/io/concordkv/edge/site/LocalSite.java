package io.concordkv.edge.site;

import io.concordkv.edge.feature.ServerFeature;
import io.concordkv.edge.metrics.MetricSamples;
import io.concordkv.node.LocalShards;
import io.concordkv.node.ReplicaLoad;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.proto.health.HealthGrpc;
import io.grpc.ForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.nio.charset.StandardCharsets;

/// Reports the datacenter of this member to clients, and to operators the shards whose latest
/// writes exist only there. Any thread may call it.
public final class LocalSite implements ServerInterceptor, ServerFeature {
  private static final Metadata.Key<byte[]> HEADER =
      Metadata.Key.of("concord-datacenter-bin", Metadata.BINARY_BYTE_MARSHALLER);

  private final LocalShards shards;

  /// The latest shard map.
  private volatile ShardMap map = ShardMap.EMPTY;

  /// This member's datacenter, or empty.
  private volatile String name = "";

  /// The number of shards whose latest writes are in one datacenter only, at the last tick.
  private volatile long exposedShards;

  public LocalSite(LocalShards shards) {
    this.shards = shards;
    shards.observeMap(next -> {
      map = next;
      name = next.sites().of(shards.member());
    });
  }

  /// Names the datacenter in the responses to health checks, with which clients choose a member.
  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    if (name.isEmpty()
        || !HealthGrpc.SERVICE_NAME.equals(call.getMethodDescriptor().getServiceName())) {
      return next.startCall(call, headers);
    }
    return next.startCall(
        new ForwardingServerCall.SimpleForwardingServerCall<>(call) {
          @Override
          public void sendHeaders(Metadata sent) {
            // Another member may have responded to the call.
            sent.discardAll(HEADER);
            sent.put(HEADER, name.getBytes(StandardCharsets.UTF_8));
            super.sendHeaders(sent);
          }
        },
        headers);
  }

  /// Counts the shards again. Call it about once a second.
  @Override
  public void tick() {
    if (!name.isEmpty() || exposedShards > 0) {
      shards
          .loop()
          .inspect(
              () ->
                  shards.all().stream()
                      .filter(shard -> ReplicaLoad.isExposed(shard, map.sites()))
                      .count(),
              Reply.from(count -> exposedShards = count, _ -> {}));
    }
  }

  /// Adds the exposed shards to the `other` remarks of `/health`.
  public String remark(String other) {
    long count = exposedShards;
    return count == 0
        ? other
        : "shards with writes in this datacenter only: "
            + count
            + (other.isEmpty() ? "" : "; " + other);
  }

  @Override
  public void collect(MetricSamples out) {
    out.gauge(
        "concordkv_node_single_datacenter_shards",
        "Led shards with a witness whose latest writes no other datacenter has.",
        exposedShards);
  }
}
