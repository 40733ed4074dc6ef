package io.concordkv.edge.call;

import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.edge.coordination.CallerRequests;
import io.concordkv.edge.coordination.CandidateRegistry;
import io.concordkv.edge.coordination.CoordinatedKeyspace;
import io.concordkv.edge.wire.ErrorStatuses;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusException;
import org.jspecify.annotations.Nullable;

/// Runs calls that may wait for other clients. Each has a virtual thread, and works with requests
/// in the name of its caller. It ends when the caller leaves or loses its access, or the server
/// stops.
public final class WaitingCalls {
  /// The work of one call.
  public interface Work<A> {
    A run(CallerRequests requests) throws StatusException;
  }

  private final CandidateRegistry registry;
  private final OpenStreams streams;
  private final MemoryAccount memory;

  public WaitingCalls(CoordinatedKeyspace keyspace, OpenStreams streams, MemoryAccount memory) {
    this.memory = memory;
    registry = new CandidateRegistry(keyspace, memory);
    this.streams = streams;
  }

  /// The account for the threads and the responses of streams.
  public MemoryAccount memory() {
    return memory;
  }

  public OpenStreams streams() {
    return streams;
  }

  public CallerRequests requests(Metadata headers, Attributes attributes) {
    return new CallerRequests(
        registry, headers, attributes, Context.current().withValue(LongCall.ADMISSION, null));
  }

  public <A> void run(UnaryCall<A> call, Work<A> work) {
    var requests = requests(call.headers(), call.attributes());
    var stream = new Waiting(requests);
    streams.add(stream);
    // A closed keyspace without users checks none of the inner requests.
    var admission = LongCall.ADMISSION.get();
    Runnable unfollow = admission == null ? () -> {} : admission.follow(stream::revoke);
    call.whenCancelled(() -> requests.end(ErrorStatuses.of(ErrorCode.CANCELED)));
    var _ =
        Thread.startVirtualThread(() -> {
          try {
            call.answer(work.run(requests));
          } catch (StatusException e) {
            call.fail(stream.status(e));
          } finally {
            streams.remove(stream);
            unfollow.run();
          }
        });
  }

  /// The status for the failure of an inner request. Overload, unavailability and ConcordKV's own
  /// errors keep their codes. The others have the code `UNKNOWN`, as in etcd.
  public static Status unknown(StatusException error) {
    var inner = error.getStatus();
    if (ErrorStatuses.codeOf(inner) == ErrorCode.TOO_MANY_REQUESTS
        || inner.getCode() == Status.Code.UNAVAILABLE
        || inner.getCode() == Status.Code.DEADLINE_EXCEEDED
        || ErrorStatuses.isOwn(inner)) {
      return inner;
    }
    return Status.UNKNOWN.withDescription(inner.getDescription()).withCause(inner.getCause());
  }

  private static final class Waiting implements OpenStreams.Stream {
    private final CallerRequests requests;
    private volatile @Nullable Status endStatus;

    Waiting(CallerRequests requests) {
      this.requests = requests;
    }

    /// The status for the client after an inner request has failed.
    Status status(StatusException error) {
      var known = endStatus;
      return known == null ? unknown(error) : known;
    }

    void revoke() {
      endStatus = ErrorStatuses.SESSION_ENDED;
      requests.end(ErrorStatuses.SESSION_ENDED);
    }

    @Override
    public boolean needsLeader() {
      return false;
    }

    @Override
    public boolean followsMoves() {
      return true;
    }

    @Override
    public void end(Status why) {
      endStatus = ErrorStatuses.of(ErrorCode.STOPPED);
      requests.end(why);
    }
  }
}
