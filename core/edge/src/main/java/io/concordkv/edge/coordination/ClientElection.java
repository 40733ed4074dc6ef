package io.concordkv.edge.coordination;

import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.mvccpb.Event.EventType;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v3electionpb.CampaignResponse;
import io.concordkv.proto.v3electionpb.LeaderKey;
import io.concordkv.proto.v3electionpb.LeaderResponse;
import io.grpc.Status;
import io.grpc.StatusException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// An election of a leader among clients. The value of a candidate's key is its proclamation.
public final class ClientElection {
  private static final Status NOT_LEADER = Status.UNKNOWN.withDescription("election: not leader");
  private static final Status NO_LEADER = Status.UNKNOWN.withDescription("election: no leader");
  private static final Status EXPIRED =
      Status.UNKNOWN.withDescription("election: session is expired");

  /// Gets the values of the leaders, in order.
  public interface Observer {
    /// May block.
    void changed(LeaderResponse leader) throws StatusException;
  }

  private final CallerRequests requests;
  private final ByteString name;
  private final CandidateKeys candidates;

  public ClientElection(CallerRequests requests, ByteString name) {
    this.requests = requests;
    this.name = name;
    candidates = new CandidateKeys(requests, name);
  }

  /// Waits until `lease` leads. If the wait fails, the candidate resigns.
  ///
  /// @param lease the lease of the candidate, or 0 for a new lease of 60 seconds
  public CampaignResponse campaign(long lease, ByteString value) throws StatusException {
    var won = new CandidateWait(requests, name, lease).await(value, EXPIRED);
    var own = won.own();
    var leader =
        LeaderKey.newBuilder()
            .setName(name)
            .setKey(own.getKey())
            .setLease(own.getLease())
            .setRev(own.getCreateRevision());
    return CampaignResponse.newBuilder().setHeader(won.entered()).setLeader(leader).build();
  }

  /// Gives the leader a new value.
  public static ResponseHeader proclaim(CallerRequests requests, LeaderKey leader, ByteString value)
      throws StatusException {
    long lease = requests.leaseOrNew(leader.getLease());
    var answer =
        requests.txn(
            TxnRequest.newBuilder()
                .addCompare(CandidateKeys.createdAt(leader.getKey(), leader.getRev()))
                .addSuccess(CandidateKeys.put(leader.getKey(), value, lease))
                .build());
    if (!answer.getSucceeded()) {
      throw NOT_LEADER.asException();
    }
    return answer.getHeader();
  }

  /// Deletes the key of the leader, if it still exists.
  public static ResponseHeader resign(CallerRequests requests, LeaderKey leader)
      throws StatusException {
    var same = CandidateKeys.createdAt(leader.getKey(), leader.getRev());
    return requests.txn(CandidateKeys.deletion(same).build()).getHeader();
  }

  /// Returns the leader, or fails if there is none.
  public LeaderResponse leader() throws StatusException {
    requests.registry().keyspace.checkName(name);
    var found = requests.range(candidates.winner().build());
    if (found.getKvsCount() == 0) {
      throw NO_LEADER.asException();
    }
    return answer(found.getHeader(), found.getKvs(0));
  }

  /// Reports the leader, and then each change of it or its value, until the caller ends. Changes
  /// that follow each other fast may be skipped, but never the last one.
  public void observe(Observer observer) throws StatusException {
    requests.registry().keyspace.checkName(name);
    var last = new AtomicLong();
    // The leader is read again after each interruption of its watch.
    Observer once =
        leader -> {
          long revision = leader.getKv().getModRevision();
          if (last.getAndSet(revision) != revision) {
            observer.changed(leader);
          }
        };
    while (true) {
      var found = requests.range(candidates.winner().build());
      var leader =
          found.getKvsCount() > 0
              ? answer(found.getHeader(), found.getKvs(0))
              : firstCandidate(found.getHeader().getRevision());
      if (leader != null) {
        once.changed(leader);
        follow(leader, once);
      }
    }
  }

  /// Waits for a candidate. Returns null if the keys must be read again.
  private @Nullable LeaderResponse firstCandidate(long revision) throws StatusException {
    try (var events = requests.watch(candidates.changes(revision))) {
      while (true) {
        var next = events.next();
        if (next.getEventsCount() == 0) {
          return null;
        }
        for (var event : next.getEventsList()) {
          if (event.getType() == EventType.PUT) {
            long created = event.getKv().getModRevision();
            return answer(next.getHeader().toBuilder().setRevision(created).build(), event.getKv());
          }
        }
      }
    }
  }

  /// Reports the values of `leader` until its key is deleted.
  private void follow(LeaderResponse leader, Observer observer) throws StatusException {
    var watched =
        WatchCreateRequest.newBuilder()
            .setKey(leader.getKv().getKey())
            .setStartRevision(leader.getHeader().getRevision() + 1)
            .build();
    try (var events = requests.watch(watched)) {
      while (true) {
        var next = events.next();
        if (next.getEventsCount() == 0) {
          return;
        }
        for (var event : next.getEventsList()) {
          if (event.getType() == EventType.DELETE) {
            return;
          }
          observer.changed(answer(next.getHeader(), event.getKv()));
        }
      }
    }
  }

  private static LeaderResponse answer(ResponseHeader header, KeyValue leader) {
    return LeaderResponse.newBuilder().setHeader(header).setKv(leader).build();
  }
}
