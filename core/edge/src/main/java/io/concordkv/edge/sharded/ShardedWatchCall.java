package io.concordkv.edge.sharded;

import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.base.budget.MemoryReservation;
import io.concordkv.edge.call.OpenStreams;
import io.concordkv.edge.call.PacedCall;
import io.concordkv.edge.call.ReceivedMessage;
import io.concordkv.edge.memory.KeyspaceMemory;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.edge.wire.WatchMessages;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.StatusException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// One watch stream of etcd on a sharded keyspace.
///
/// A watch in one shard gets all responses of this shard, with its revisions. A watch over several
/// shards gets their events in the order of each shard. Its responses have no revision to continue
/// from: after a lost connection, etcd's clients send the revision of the last event, and the
/// keyspace refuses it. So they report an error instead of missing events.
///
/// A watch in one shard that has not asked for progress notifications gets one only at the end of
/// the stream, and only if its client would otherwise resume it at a compacted revision.
///
/// The stream has one call and one thread for each watched shard. It creates one watch at a time.
public final class ShardedWatchCall extends PacedCall<WatchRequest, WatchResponse> {
  private static final long REFUSED = -1;

  /// Clients without an event continue from this revision, which is refused as well. Without one,
  /// they would begin anew and miss events.
  private static final ResponseHeader CREATED = ResponseHeader.newBuilder().setRevision(1).build();

  private static final String DUPLICATE = "mvcc: duplicate watch ID provided on the WatchStream";

  /// Memory of a watch here, and for each of its shards. The shards count their own.
  private static final int WATCH_BYTES = 320;

  private static final int PART_BYTES = 112;

  private final ShardedRules rules;
  private final ShardRequests requests;
  private final MemoryAccount account;
  private final MemoryReservation memory;
  private final Map<Long, ShardWatches> parts = new ConcurrentHashMap<>();

  /// Guarded by itself.
  private final TreeMap<Long, Watching> watches = new TreeMap<>();

  /// The lowest id that the stream may give to a watch without one.
  private long nextId;

  /// The id of the latest watch in the shards. A client may use its own ids again.
  private long serial;

  public ShardedWatchCall(
      ServerCall<ReceivedMessage<WatchRequest>, WatchResponse> call,
      Metadata headers,
      OpenStreams streams,
      ShardedRules rules,
      ShardedCalls calls,
      MemoryAccount account) {
    super(call, headers, streams);
    this.rules = rules;
    this.account = account;
    requests = calls.of(call, headers);
    memory = account.open();
    memory.cancelWith(sender()::shed);
    open();
  }

  @Override
  protected void received(WatchRequest request) {
    Work work =
        switch (request.getRequestUnionCase()) {
          case CREATE_REQUEST -> create(request.getCreateRequest());
          case CANCEL_REQUEST -> cancel(request.getCancelRequest().getWatchId());
          case PROGRESS_REQUEST ->
              () -> {
                throw ErrorStatuses.of(ShardedRules.noProgress()).asException();
              };
          // Ignore request types that this API level does not know.
          case REQUESTUNION_NOT_SET -> () -> {};
        };
    start(() -> {
      work.run();
      // Requests have responses, so a client that does not read cannot send more of them.
      awaitRoom();
      next();
    });
  }

  /// Reserves the memory of a watch, and returns the work that starts it.
  private Work create(WatchCreateRequest request) {
    var shards = rules.shards(request);
    var refusal = shards.size() > 1 ? ShardedRules.refusal(request) : null;
    if (refusal != null) {
      return () -> refuse(refusal);
    }
    long bytes = WATCH_BYTES + request.getSerializedSize() + (long) PART_BYTES * shards.size();
    long threads = shards.stream().filter(shard -> !parts.containsKey(shard)).count();
    long needed = bytes + threads * KeyspaceMemory.STREAM_BYTES;
    Watching watching;
    synchronized (watches) {
      long id = request.getWatchId();
      if (id != 0 && watches.containsKey(id)) {
        return () -> refuse(DUPLICATE);
      } else if (!memory.tryAdd(needed)) {
        return () -> refuse(String.valueOf(account.refusal(needed).getMessage()));
      }
      while (id == 0 && watches.containsKey(nextId)) {
        nextId++;
      }
      watching = new Watching(id == 0 ? nextId++ : id, ++serial, shards, bytes, request);
      watches.put(watching.id, watching);
    }
    var own = WatchMessages.detached(request);
    return () -> watching.begin(own);
  }

  private ShardWatches follow(long shard) {
    var part =
        new ShardWatches(
            requests,
            shard,
            half -> {
              memory.charge(KeyspaceMemory.STREAM_BYTES / 2);
              start(half::run);
            });
    start(part::run);
    return part;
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

  private Work cancel(long id) {
    return () -> {
      Watching canceled;
      synchronized (watches) {
        canceled = watches.get(id);
      }
      if (canceled != null) {
        canceled.end(WatchResponse.newBuilder().setHeader(CREATED).setCanceled(true).build());
      }
    };
  }

  @Override
  public void stop() {
    ShardWatches.finish(
        parts.values(),
        () -> {
          List<Watching> open;
          synchronized (watches) {
            open = List.copyOf(watches.values());
          }
          open.forEach(Watching::sendWithheld);
          super.stop();
        });
  }

  @Override
  protected void ended() {
    super.ended();
    requests.end(ErrorStatuses.of(ErrorCode.CANCELED));
    memory.close();
    synchronized (watches) {
      watches.values().forEach(watching -> watching.created.countDown());
    }
  }

  /// One watch of the client.
  private final class Watching implements ShardWatches.Sink {
    private final long id;
    private final long partId;
    private final List<Long> shards;
    private final long bytes;
    private final AtomicInteger missing;
    private final CountDownLatch created = new CountDownLatch(1);
    private final boolean progressNotify;
    private boolean canceled;

    /// The lowest revision from which the client would resume the watch.
    private long resumeRevision;

    /// The latest progress notification that the client needs to resume, or null if it needs none.
    private @Nullable WatchResponse withheld;

    /// Whether it has one shard, and so the revisions of etcd.
    private volatile boolean single;

    Watching(long id, long partId, List<Long> shards, long bytes, WatchCreateRequest request) {
      progressNotify = request.getProgressNotify();
      resumeRevision = request.getStartRevision();
      this.id = id;
      this.partId = partId;
      this.shards = shards;
      this.bytes = bytes;
      missing = new AtomicInteger(shards.size());
      single = shards.size() == 1;
    }

    /// Returns when the client has the first response.
    void begin(WatchCreateRequest request) throws StatusException {
      requests.checkAccess();

      var all =
          shards.stream()
              .map(shard -> parts.computeIfAbsent(shard, ShardedWatchCall.this::follow))
              .toList();
      synchronized (this) {
        all.forEach(part -> part.add(partId, request, this));
      }
      awaitCreated();
    }

    @Override
    public List<ShardWatches.Sink> divide(List<ShardDescriptor> halves, long position) {
      if (halves.size() > 1) {
        single = false;
      }
      if (position < 0) {
        missing.addAndGet(halves.size() - 1);
      }
      return Collections.nCopies(halves.size(), this);
    }

    @Override
    public void accept(WatchResponse response, long position) throws StatusException {
      if (response.getCanceled()) {
        end(response);
      } else if (response.getCreated()) {
        // The client must miss no event after this response, and get none before it.
        if (missing.decrementAndGet() == 0) {
          var all = WatchResponse.newBuilder().setHeader(CREATED).setCreated(true).build();
          pass(single ? response : all);
          created.countDown();
        }
        awaitCreated();
      } else if (single && response.getEventsCount() > 0) {
        pass(response);
      } else if (single && progressNotify) {
        pass(response.toBuilder().clearCompactRevision().build());
      } else if (single) {
        withhold(response);
      } else if (response.getEventsCount() > 0) {
        // The Go client of etcd crashes at a response without a header.
        pass(
            response.toBuilder()
                .setHeader(ResponseHeader.getDefaultInstance())
                .clearFragment()
                .build());
      }
    }

    private synchronized void withhold(WatchResponse progress) {
      if (withheld != null || resumeRevision < progress.getCompactRevision()) {
        withheld = progress;
      }
    }

    private synchronized void sendWithheld() {
      if (withheld != null && single && !canceled) {
        boolean _ = send(withheld.toBuilder().clearCompactRevision().setWatchId(id).build());
      }
    }

    private void awaitCreated() throws StatusException {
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
        if (!canceled) {
          boolean _ = send(response.toBuilder().setWatchId(id).build());
        }
        withheld = null;
        if (response.getEventsCount() > 0) {
          resumeRevision = response.getEventsList().getLast().getKv().getModRevision() + 1;
        } else if (resumeRevision == 0) {
          resumeRevision = response.getHeader().getRevision();
        }
      }
      // The shard counts the memory of the response until this returns.
      awaitRoom();
    }

    /// Ends the watch with its last response.
    private void end(WatchResponse last) {
      synchronized (this) {
        if (canceled) {
          return;
        }
        canceled = true;
        synchronized (watches) {
          watches.remove(id, this);
        }
        boolean refused = last.getCreated() && created.getCount() > 0;
        boolean _ =
            send(last.toBuilder().setCreated(refused).setWatchId(refused ? REFUSED : id).build());
      }
      for (long shard : shards) {
        Objects.requireNonNull(parts.get(shard)).cancel(partId);
      }
      memory.release(bytes);
      created.countDown();
    }
  }
}
