package io.concordkv.edge.sharded;

import com.google.protobuf.ByteString;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.call.OpenStreams;
import io.concordkv.edge.call.PacedCall;
import io.concordkv.edge.call.ReceivedMessage;
import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.memory.AssembledAnswer;
import io.concordkv.edge.spec.EtcdMethods;
import io.concordkv.edge.store.KeyspaceCalls;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.node.cluster.ShardedLeaseIds;
import io.concordkv.node.control.KeyspaceChanges;
import io.concordkv.proto.etcdserverpb.LeaseGrantRequest;
import io.concordkv.proto.etcdserverpb.LeaseGrantResponse;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.LeaseKeepAliveRequest;
import io.concordkv.proto.etcdserverpb.LeaseKeepAliveResponse;
import io.concordkv.proto.etcdserverpb.LeaseLeasesRequest;
import io.concordkv.proto.etcdserverpb.LeaseLeasesResponse;
import io.concordkv.proto.etcdserverpb.LeaseRevokeRequest;
import io.concordkv.proto.etcdserverpb.LeaseRevokeResponse;
import io.concordkv.proto.etcdserverpb.LeaseStatus;
import io.concordkv.proto.etcdserverpb.LeaseTimeToLiveRequest;
import io.concordkv.proto.etcdserverpb.LeaseTimeToLiveResponse;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusException;
import java.security.SecureRandom;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/// The service `Lease` of a sharded keyspace. Calls go to the home shard of their lease, which
/// takes care of its copies. Only lists ask all shards.
public final class ShardedLeaseService {
  private static final SecureRandom RANDOM = new SecureRandom();

  private final ShardedRules rules;
  private final ShardedCalls calls;
  private final KeyspaceChanges keyspaces;
  private final OpenStreams streams;

  public ShardedLeaseService(
      ShardedRules rules, ShardedCalls calls, KeyspaceChanges keyspaces, OpenStreams streams) {
    this.rules = rules;
    this.calls = calls;
    this.keyspaces = keyspaces;
    this.streams = streams;
  }

  public ServerServiceDefinition bind(ServiceBuilder service) {
    return service
        .unary(EtcdMethods.LEASE_GRANT, this::grant)
        .unary(EtcdMethods.LEASE_REVOKE, this::revoke)
        .unary(EtcdMethods.LEASE_TIME_TO_LIVE, this::timeToLive)
        .unary(EtcdMethods.LEASE_LEASES, this::list)
        .stream(
            EtcdMethods.LEASE_KEEP_ALIVE, (call, headers) -> new Renewals(call, headers).begin())
        .build();
  }

  private void grant(LeaseGrantRequest request, UnaryCall<LeaseGrantResponse> call) {
    if (request.getID() != 0) {
      throw ShardedRules.refusal(
          "the id of a lease names its shard, so the server chooses it. Send the id 0");
    }
    var key = call.attributes().get(KeyspaceCalls.LEASED_KEY);
    long random = RANDOM.nextLong();
    long id = key == null ? ShardedLeaseIds.of(random) : rules.leaseBeside(key, random);
    var routed = new RoutedCall<>(calls, call, request.toBuilder().setID(id).build());
    keyspaces.whenGrowthEnabled(
        () -> call.attempt(() -> routed.to(() -> rules.home(id))), call::fault);
  }

  private void revoke(LeaseRevokeRequest request, UnaryCall<LeaseRevokeResponse> call) {
    new RoutedCall<>(calls, call, request).to(() -> rules.home(request.getID()));
  }

  private void timeToLive(LeaseTimeToLiveRequest request, UnaryCall<LeaseTimeToLiveResponse> call) {
    var routed = new RoutedCall<>(calls, call, request);
    if (request.getKeys()) {
      routed.to(
          rules::all, (requests, shards, memory) -> withKeys(request, requests, shards, memory));
    } else {
      routed.to(() -> rules.home(request.getID()));
    }
  }

  private LeaseTimeToLiveResponse withKeys(
      LeaseTimeToLiveRequest request,
      ShardRequests requests,
      List<Long> shards,
      AssembledAnswer memory)
      throws StatusException {
    var method = LeaseGrpc.getLeaseTimeToLiveMethod();
    var home =
        requests
            .all(
                List.of(rules.home(request.getID())),
                method,
                request.toBuilder().clearKeys().build())
            .getFirst();
    if (home.getTTL() < 0) {
      return home;
    }
    var keys =
        requests.each(shards, method, request, memory).stream()
            .flatMap(each -> each.getKeysList().stream())
            .sorted(ByteString.unsignedLexicographicalComparator())
            .toList();
    return home.toBuilder().addAllKeys(keys).build();
  }

  private void list(LeaseLeasesRequest request, UnaryCall<LeaseLeasesResponse> call) {
    new RoutedCall<>(calls, call, request)
        .to(
            rules::all,
            (requests, shards, memory) -> {
              var answers = requests.all(shards, LeaseGrpc.getLeaseLeasesMethod(), request, memory);
              var leases =
                  IntStream.range(0, shards.size())
                      .boxed()
                      .flatMap(i ->
                          answers.get(i).getLeasesList().stream()
                              .filter(lease ->
                                  ShardedLeaseIds.isSharded(lease.getID())
                                      && rules.home(lease.getID()) == shards.get(i)))
                      .sorted(Comparator.comparingLong(LeaseStatus::getID))
                      .toList();
              if (!shards.equals(rules.all())) {
                throw ErrorStatuses.of(ErrorCode.SHARD_IS_SPLIT).asException();
              }
              return LeaseLeasesResponse.newBuilder()
                  .setHeader(ResponseHeader.getDefaultInstance())
                  .addAllLeases(leases)
                  .build();
            });
  }

  /// A stream of renewals. Several run at once, so that a shard without a leader does not let the
  /// leases of other shards expire. Clients match the responses by their ids.
  private final class Renewals extends PacedCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> {
    private static final int MAX_OPEN = 16;

    private final ShardRequests requests;

    // Guarded by `this`.
    private int running;
    private boolean complete;

    Renewals(
        ServerCall<ReceivedMessage<LeaseKeepAliveRequest>, LeaseKeepAliveResponse> call,
        Metadata headers) {
      super(call, headers, streams);
      requests = calls.of(call, headers);
      open();
    }

    @Override
    protected void received(LeaseKeepAliveRequest request) {
      boolean room;
      synchronized (this) {
        room = ++running < MAX_OPEN;
      }
      var plain = LeaseKeepAliveRequest.newBuilder().setID(request.getID()).build();
      start(() -> answered(requests.acrossSplits(() -> renew(plain))));
      if (room) {
        next();
      }
    }

    /// The call to the shard counts the memory of this thread, so it lasts until the response has
    /// left. Returns whether the stream had stopped reading requests.
    private boolean renew(LeaseKeepAliveRequest request) throws StatusException {
      try (var answers =
          requests.start(
              rules.home(request.getID()), LeaseGrpc.getLeaseKeepAliveMethod(), request)) {
        sendPaced(answers.next());
      }
      synchronized (this) {
        return running-- == MAX_OPEN;
      }
    }

    private void answered(boolean wasFull) {
      if (wasFull) {
        next();
      }
      endIfComplete();
    }

    @Override
    public void onHalfClose() {
      synchronized (this) {
        complete = true;
      }
      endIfComplete();
    }

    private void endIfComplete() {
      synchronized (this) {
        if (!complete || running > 0) {
          return;
        }
      }
      end(Status.OK);
    }

    @Override
    protected void ended() {
      super.ended();
      requests.end(ErrorStatuses.of(ErrorCode.CANCELED));
    }
  }
}
