package io.concordkv.server.coordination;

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
import org.jspecify.annotations.Nullable;

/// An election of a leader among clients. The value of a candidate's key is its proclamation.
public final class ClientElection {
  private static final Status NOT_LEADER = Status.UNKNOWN.withDescription("election: not leader");
  private static final Status NO_LEADER = Status.UNKNOWN.withDescription("election: no leader");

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
  /// @param lease 0: a new lease of 60 seconds
  public CampaignResponse campaign(long lease, ByteString value) throws StatusException {
    long owner = requests.leaseOrNew(lease);
    var key = candidates.key(owner);
    var entered =
        requests.txn(
            TxnRequest.newBuilder()
                .addCompare(CandidateKeys.createdAt(key, 0))
                .addSuccess(CandidateKeys.put(key, value, owner))
                .addFailure(CandidateKeys.get(key))
                .build());
    var leader = LeaderKey.newBuilder().setName(name).setKey(key).setLease(owner);
    if (entered.getSucceeded()) {
      leader.setRev(entered.getHeader().getRevision());
    } else {
      var before = entered.getResponses(0).getResponseRange().getKvs(0);
      leader.setRev(before.getCreateRevision());
      if (!before.getValue().equals(value)) {
        proclaim(requests, leader.build(), value);
      }
    }
    try {
      candidates.awaitOlder(leader.getRev());
    } catch (StatusException e) {
      candidates.leave(key, leader.getRev(), e);
      throw e;
    }
    return CampaignResponse.newBuilder().setHeader(entered.getHeader()).setLeader(leader).build();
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
    return requests.txn(CandidateKeys.deletion(leader.getKey(), leader.getRev())).getHeader();
  }

  /// Returns the leader, or fails if there is none.
  public LeaderResponse leader() throws StatusException {
    var found = requests.range(candidates.winner().build());
    if (found.getKvsCount() == 0) {
      throw NO_LEADER.asException();
    }
    return answer(found.getHeader(), found.getKvs(0));
  }

  /// Reports the leader, and then each change of it or its value, until the caller ends. Changes
  /// that follow each other fast may be skipped, but never the last one.
  public void observe(Observer observer) throws StatusException {
    while (true) {
      var found = requests.range(candidates.winner().build());
      var leader =
          found.getKvsCount() > 0
              ? answer(found.getHeader(), found.getKvs(0))
              : firstCandidate(found.getHeader().getRevision());
      if (leader != null) {
        observer.changed(leader);
        follow(leader, observer);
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
