package io.concordkv.edge.site;

import io.concordkv.base.ErrorCode;
import io.concordkv.edge.call.LeaderRule;
import io.concordkv.edge.call.ReceivedMessage;
import io.concordkv.edge.clients.ClientConnection;
import io.concordkv.edge.clients.ClientConnections;
import io.concordkv.edge.feature.ServerFeature;
import io.concordkv.edge.metrics.MetricSamples;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.node.LocalShards;
import io.concordkv.node.api.Reply;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.journal.PairRole;
import io.concordkv.node.requests.NodeLoop;
import io.concordkv.node.standby.Standby;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.health.HealthGrpc;
import io.concordkv.proto.v1.IndexesGrpc;
import io.concordkv.proto.v1.KeyedKVGrpc;
import io.concordkv.proto.v1.SeriesGrpc;
import io.concordkv.proto.v1.StoreGrpc;
import io.grpc.ForwardingServerCall;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Leads clients away from a cluster that is not the primary. The node itself refuses their writes
/// and linearizable reads, so safety does not depend on this class. Any thread may call it.
///
/// A client behind a load balancer reaches the other cluster only with a new connection. So all
/// connections end when this cluster gives up its role, and later each one with a refused call.
public final class PrimaryGate implements ServerInterceptor, ServerFeature {
  /// In responses to health checks: the generation of a primary, or 0 in a cluster that is none. A
  /// detached cluster keeps its generation, since its clients refuse a response without one.
  private static final Metadata.Key<String> GENERATION =
      Metadata.Key.of("concord-generation", Metadata.ASCII_STRING_MARSHALLER);

  /// A younger connection stays, so that a client without another address does not dial in a loop.
  private static final long YOUNG_MILLIS = 250;

  private static final Set<String> DATA_SERVICES =
      Set.of(
          KVGrpc.SERVICE_NAME,
          KeyedKVGrpc.SERVICE_NAME,
          LeaseGrpc.SERVICE_NAME,
          StoreGrpc.SERVICE_NAME,
          IndexesGrpc.SERVICE_NAME,
          SeriesGrpc.SERVICE_NAME);

  private static final Logger LOG = LoggerFactory.getLogger(PrimaryGate.class);

  private final NodeLoop loop;
  private final Standby standby;
  private final PairMonitor monitor;
  private final ClientConnections connections;

  /// The role of this cluster.
  private volatile PairRole role = PairRole.ALONE;

  /// The number of changes of the primary, which responses report to clients.
  private volatile long generation;

  /// A witness knows no generation, and must not look like a rebuilt cluster.
  private volatile boolean witness;

  /// Why this new cluster serves nobody, or empty if it serves.
  private volatile String waiting = "";

  public PrimaryGate(LocalShards shards, Standby standby, ClientConnections connections) {
    loop = shards.loop();
    this.standby = standby;
    this.connections = connections;
    monitor = new PairMonitor(standby);
    shards.defaultShard().observeMemberType(type -> witness = type == MemberType.WITNESS);
    standby.observeWaiting(this::hold);
    standby.observeRole(this::follow);
  }

  private void hold(String reason) {
    boolean begins = waiting.isEmpty() && !reason.isEmpty();
    waiting = reason;
    if (begins) {
      connections.all().forEach(ClientConnection::retire);
    }
  }

  private boolean serves() {
    return role.serves() && waiting.isEmpty();
  }

  private void follow(PairRole next, long nextGeneration) {
    boolean yields = isPassive(next) && !isPassive(role);
    if (next != role) {
      LOG.info("role of the cluster role={} generation={}", next, nextGeneration);
    }
    generation = nextGeneration;
    role = next;
    if (yields) {
      connections.all().forEach(ClientConnection::retire);
    }
  }

  private static boolean isPassive(PairRole role) {
    return role.follows() || role == PairRole.FENCED;
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    var reason = waiting;
    if (role == PairRole.ALONE
        && reason.isEmpty()
        && ((generation == 0 && !witness) || !isHealth(call.getMethodDescriptor()))) {
      return next.startCall(call, headers);
    }
    var gated = new GatedCall<>(call);
    var method = call.getMethodDescriptor();
    boolean watch = "Watch".equals(method.getBareMethodName()) && !isHealth(method);
    // Even a stale read is wrong in a cluster that never had the data.
    if (!reason.isEmpty()
        && (watch || DATA_SERVICES.contains(String.valueOf(method.getServiceName())))) {
      gated.close(
          ErrorStatuses.of(ErrorCode.NOT_PRIMARY)
              .withDescription(ErrorCode.NOT_PRIMARY.message() + ": " + reason),
          new Metadata());
      return new ServerCall.Listener<>() {};
    }
    // A watch of a fenced cluster would stay silent for ever.
    if (watch && (role == PairRole.FENCED || (role.follows() && LeaderRule.askedFor(headers)))) {
      gated.close(ErrorStatuses.of(ErrorCode.NOT_PRIMARY), new Metadata());
      return new ServerCall.Listener<>() {};
    }
    gated.needsPrimary =
        LeaderRule.askedFor(headers)
            && DATA_SERVICES.contains(String.valueOf(method.getServiceName()));
    return new ForwardingServerCallListener.SimpleForwardingServerCallListener<>(
        next.startCall(gated, headers)) {
      @Override
      public void onMessage(Q request) {
        // Plain bytes are passed on, and the next member judges them.
        if (request instanceof byte[]
            || (request instanceof ReceivedMessage.Message<?>(RangeRequest range, var _, var _)
                && range.getSerializable())) {
          gated.needsPrimary = false;
        }
        super.onMessage(request);
      }
    };
  }

  private static boolean isHealth(MethodDescriptor<?, ?> method) {
    return HealthGrpc.SERVICE_NAME.equals(method.getServiceName());
  }

  private final class GatedCall<Q, A>
      extends ForwardingServerCall.SimpleForwardingServerCall<Q, A> {
    volatile boolean needsPrimary;

    GatedCall(ServerCall<Q, A> call) {
      super(call);
    }

    @Override
    public void sendHeaders(Metadata sent) {
      if (isHealth(getMethodDescriptor())) {
        sent.put(GENERATION, Long.toString(serves() ? generation : 0));
      }
      super.sendHeaders(sent);
    }

    @Override
    public void close(Status result, Metadata trailers) {
      // A token is valid in only one cluster. While both reject a call, its client must not log in
      // to them alternately, because it would soon give up.
      boolean futileLogin =
          needsPrimary && !role.serves() && result.getCode() == Status.Code.UNAUTHENTICATED;
      var status = futileLogin ? ErrorStatuses.of(ErrorCode.NOT_PRIMARY) : result;
      super.close(status, trailers);
      var connection = ClientConnection.of(getAttributes());
      // During a switchover, this cluster may be the next primary.
      boolean settled = isPassive(role) || role == PairRole.PRIMARY || !waiting.isEmpty();
      if (settled
          && connection != null
          && ErrorStatuses.codeOf(status) == ErrorCode.NOT_PRIMARY
          && System.currentTimeMillis() - connection.startedMillis() > YOUNG_MILLIS) {
        connection.retire();
      }
    }
  }

  /// Samples the state of the replication between the clusters. Call it about once a second.
  @Override
  public void tick() {
    loop.inspect(standby::recentStatus, Reply.from(monitor::sample, _ -> {}));
  }

  @Override
  public void collect(MetricSamples out) {
    if (role != PairRole.ALONE || !waiting.isEmpty()) {
      out.gauge(
          "concordkv_standby_is_primary",
          "1 in the primary of a pair, 0 in the other cluster.",
          serves() ? 1 : 0);
    }
    monitor.collect(out);
  }
}
