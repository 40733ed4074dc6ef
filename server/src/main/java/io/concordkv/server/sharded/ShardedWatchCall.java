package io.concordkv.server.sharded;

import io.concordkv.base.ErrorCode;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.server.call.OpenStreams;
import io.concordkv.server.call.PacedCall;
import io.concordkv.server.call.ReceivedMessage;
import io.concordkv.server.wire.ErrorStatuses;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.StatusException;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;

/// One watch stream of etcd on a sharded keyspace.
///
/// A watch in one shard gets all answers of this shard, with its revisions. A watch over several
/// shards gets their events in the order of each shard. Its answers have no revision to continue
/// from: after a lost connection, etcd's clients send the revision of the last event, and the
/// keyspace refuses it. So they report an error instead of missing events.
public final class ShardedWatchCall extends PacedCall<WatchRequest, WatchResponse> {
  private static final long REFUSED = -1;

  /// Clients without an event continue from this revision, which is refused as well. Without one,
  /// they would begin anew and miss events.
  private static final ResponseHeader CREATED = ResponseHeader.newBuilder().setRevision(1).build();

  private static final String DUPLICATE = "mvcc: duplicate watch ID provided on the WatchStream";

  private final ShardedRules rules;
  private final ShardedCalls calls;
  private final Metadata headers;

  /// Guarded by itself.
  private final TreeMap<Long, Watching> watches = new TreeMap<>();

  private long nextId;

  public ShardedWatchCall(
      ServerCall<ReceivedMessage<WatchRequest>, WatchResponse> call,
      Metadata headers,
      OpenStreams streams,
      ShardedRules rules,
      ShardedCalls calls) {
    super(call, headers, streams);
    this.rules = rules;
    this.calls = calls;
    this.headers = headers;
    open();
  }

  @Override
  protected void received(WatchRequest request) {
    switch (request.getRequestUnionCase()) {
      case CREATE_REQUEST -> create(request.getCreateRequest());
      case CANCEL_REQUEST -> cancel(request.getCancelRequest().getWatchId());
      case PROGRESS_REQUEST -> {
        end(ErrorStatuses.of(ShardedRules.noProgress()));
        return;
      }
      case REQUESTUNION_NOT_SET -> {
        // Ignore request types that this API level does not know.
      }
    }
    next();
  }

  private void create(WatchCreateRequest request) {
    var shards = rules.shards(request);
    var refusal = shards.size() > 1 ? ShardedRules.refusal(request) : null;
    if (refusal != null) {
      refuse(refusal);
      return;
    }
    Watching watching;
    synchronized (watches) {
      long id = request.getWatchId();
      if (id != 0 && watches.containsKey(id)) {
        refuse(DUPLICATE);
        return;
      }
      while (id == 0 && watches.containsKey(nextId)) {
        nextId++;
      }
      watching = new Watching(id == 0 ? nextId++ : id, shards, calls.of(call(), headers));
      watches.put(watching.id, watching);
    }
    var part = request.toBuilder().clearWatchId().build();
    for (long shard : shards) {
      start(() -> watching.run(new ShardWatch(watching.requests, shard, part)));
    }
  }

  private void refuse(String reason) {
    boolean _ =
        send(
            WatchResponse.newBuilder()
                .setHeader(CREATED)
                .setWatchId(REFUSED)
                .setCreated(true)
                .setCanceled(true)
                .setCancelReason(reason)
                .build());
  }

  private void cancel(long id) {
    Watching canceled;
    synchronized (watches) {
      canceled = watches.remove(id);
    }
    if (canceled != null) {
      canceled.end(WatchResponse.newBuilder().setHeader(CREATED).setCanceled(true).build());
    }
  }

  @Override
  protected void ended() {
    super.ended();
    List<Watching> all;
    synchronized (watches) {
      all = List.copyOf(watches.values());
    }
    all.forEach(Watching::stop);
  }

  /// One watch of the client.
  private final class Watching {
    private final long id;
    private final List<Long> shards;
    private final ShardRequests requests;
    private final AtomicInteger missing;
    private final CountDownLatch created = new CountDownLatch(1);
    private boolean over;

    Watching(long id, List<Long> shards, ShardRequests requests) {
      this.id = id;
      this.shards = shards;
      this.requests = requests;
      missing = new AtomicInteger(shards.size());
    }

    void run(ShardWatch watch) throws StatusException {
      try {
        watch.run(this::received);
      } catch (StatusException e) {
        if (!requests.ended()) {
          throw e;
        }
      }
    }

    private void received(WatchResponse response) throws StatusException {
      if (response.getCanceled()) {
        end(response);
      } else if (shards.size() == 1) {
        pass(response);
      } else if (response.getCreated()) {
        awaitAll();
      } else if (response.getEventsCount() > 0) {
        pass(response.toBuilder().clearHeader().clearFragment().build());
      }
    }

    /// Waits until all shards have begun, so that the client misses no event after the answer.
    private void awaitAll() throws StatusException {
      if (missing.decrementAndGet() == 0) {
        pass(WatchResponse.newBuilder().setHeader(CREATED).setCreated(true).build());
        created.countDown();
      }
      try {
        created.await();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw ErrorStatuses.of(ErrorCode.CANCELED).asException();
      }
    }

    private void pass(WatchResponse response) throws StatusException {
      awaitRoom();
      synchronized (this) {
        if (!over) {
          boolean _ = send(response.toBuilder().setWatchId(id).build());
        }
      }
    }

    /// Ends the watch with its last answer.
    private void end(WatchResponse last) {
      synchronized (this) {
        if (over) {
          return;
        }
        over = true;
        boolean refused = last.getCreated();
        boolean _ = send(last.toBuilder().setWatchId(refused ? REFUSED : id).build());
      }
      synchronized (watches) {
        // A client may have used the id again.
        watches.remove(id, this);
      }
      stop();
    }

    private void stop() {
      requests.end(ErrorStatuses.of(ErrorCode.CANCELED));
      created.countDown();
    }
  }
}
