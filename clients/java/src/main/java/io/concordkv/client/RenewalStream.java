package io.concordkv.client;

import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.LeaseKeepAliveRequest;
import io.concordkv.proto.etcdserverpb.LeaseKeepAliveResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// One stream for the renewals of all leases of a client. It has a connection of its own to the
/// preferred member, so no other call can delay it. Any thread may call it.
///
/// It repeats nothing. A [Lease] whose renewal fails or is late here sends a call of its own, which
/// searches for a member and logs in as each read does.
final class RenewalStream {
  /// A stream is replaced if a renewal has waited this long.
  private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final CallRouter calls;
  private final LongSupplier clockNanos;

  // Guarded by this.
  private @Nullable Stream current;
  private final Set<Lease> leases = new HashSet<>();

  private record Renewal(long id, long sentNanos, CompletableFuture<LeaseKeepAliveResponse> done) {}

  RenewalStream(CallRouter calls) {
    this(calls, System::nanoTime);
  }

  RenewalStream(CallRouter calls, LongSupplier clockNanos) {
    this.calls = calls;
    this.clockNanos = clockNanos;
  }

  synchronized void add(Lease lease) {
    leases.add(lease);
  }

  /// Tells the open leases that the client is closed.
  void close() {
    List<Lease> open;
    synchronized (this) {
      open = List.copyOf(leases);
      leases.clear();
    }
    open.forEach(Lease::expireWithoutClient);
  }

  /// The stream ends with the last lease.
  void remove(Lease lease) {
    Stream unused;
    synchronized (this) {
      leases.remove(lease);
      unused = leases.isEmpty() ? current : null;
    }
    if (unused != null) {
      unused.end(Status.CANCELLED.withDescription("the client has no lease"));
    }
  }

  CompletableFuture<LeaseKeepAliveResponse> renew(long id) {
    var renewal = new Renewal(id, clockNanos.getAsLong(), new CompletableFuture<>());
    var member = calls.members().getFirst();
    Stream old;
    Stream used;
    synchronized (this) {
      if (leases.isEmpty()) {
        return CompletableFuture.failedFuture(Status.CANCELLED.asRuntimeException());
      }
      old = current;
      used = old != null && old.serves(member) ? old : new Stream(member);
      current = used;
      used.add(renewal);
    }
    if (!used.equals(old)) {
      if (old != null) {
        old.end(Status.UNAVAILABLE.withDescription("the renewals continue on another stream"));
      }
      used.connect();
    }
    return renewal.done;
  }

  /// In a sharded keyspace, the responses can have another order than the requests.
  private final class Stream extends ClientCall.Listener<LeaseKeepAliveResponse> {
    private final MemberConnection member;
    private final MemberConnection connection;

    // Guarded by the outer object.
    private final ArrayDeque<Renewal> pending = new ArrayDeque<>();
    private @Nullable ClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call;
    private boolean ended;

    Stream(MemberConnection member) {
      this.member = member;
      connection = member.forRenewals();
    }

    boolean serves(MemberConnection preferred) {
      var oldest = pending.peek();
      return preferred.equals(member)
          && (call == null || !connection.isOutdated())
          && (oldest == null || clockNanos.getAsLong() - oldest.sentNanos < PATIENCE_NANOS);
    }

    void add(Renewal renewal) {
      pending.add(renewal);
      send(renewal);
    }

    private void send(Renewal renewal) {
      if (call != null) {
        call.sendMessage(LeaseKeepAliveRequest.newBuilder().setID(renewal.id).build());
      }
    }

    void connect() {
      var _ =
          connection
              .check()
              .thenCompose(health -> {
                if (health instanceof MemberConnection.Health.Serving) {
                  return calls.login().token();
                }
                calls.moveOnFrom(member);
                throw Status.UNAVAILABLE.asRuntimeException();
              })
              .thenAccept(this::open)
              .whenComplete((opened, why) -> {
                if (why != null) {
                  end(Status.fromThrowable(why));
                }
              });
    }

    private void open(String token) {
      synchronized (RenewalStream.this) {
        if (!ended) {
          var opened =
              connection.call(
                  LeaseGrpc.getLeaseKeepAliveMethod(), CallOptions.DEFAULT, true, token);
          opened.start(this, new Metadata());
          opened.request(Integer.MAX_VALUE);
          call = opened;
          pending.forEach(this::send);
        }
      }
    }

    @Override
    public void onMessage(LeaseKeepAliveResponse response) {
      Renewal answered;
      synchronized (RenewalStream.this) {
        answered =
            pending.stream().filter(each -> each.id == response.getID()).findFirst().orElse(null);
        pending.remove(answered);
      }
      if (answered == null) {
        end(Status.INTERNAL.withDescription("the response is for another lease"));
      } else {
        answered.done.complete(response);
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      end(status.isOk() ? Status.UNAVAILABLE : status);
    }

    void end(Status why) {
      List<Renewal> failed;
      synchronized (RenewalStream.this) {
        if (call != null && !ended) {
          call.cancel("the stream of renewals has ended", null);
        }
        ended = true;
        current = equals(current) ? null : current;
        failed = List.copyOf(pending);
        pending.clear();
      }
      failed.forEach(each -> each.done.completeExceptionally(why.asRuntimeException()));
    }
  }
}
