package io.concordkv.cli.shadow;

import com.google.protobuf.ByteString;
import io.concordkv.cli.source.RevisionQueue;
import io.concordkv.mvcc.Mutation;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.TxnResponse;
import io.concordkv.proto.mvccpb.Event;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;

/// Consecutive revisions in one request, which applies the first of them that etcd lacks.
///
/// Each revision needs its own transaction, and etcd reorders concurrent ones. So the replicator
/// sends this same request once for each revision, which makes their order irrelevant. Nested
/// conditions select the next [EtcdTransaction] by binary search.
record RevisionBatch(List<RevisionQueue.Change> changes, TxnRequest request) {
  /// A larger batch waits for fewer syncs of etcd, but its cost grows with the square of its size.
  static final int MAX_REVISIONS = 12;

  /// Limits the write amplification: etcd logs the whole request for each revision.
  private static final int MAX_BYTES = 16 << 10;

  /// A further batch is sent only below this number of revisions. It fails if it overtakes the
  /// previous one, which becomes likely after a few requests.
  private static final int MAX_CHAINED = 4;

  static RevisionBatch of(RevisionQueue.Change change, Mutation writes) {
    return new RevisionBatch(List.of(change), EtcdTransaction.of(change, writes, null));
  }

  /// Returns the batches to send concurrently for a prefix of `waiting`. The list is empty if the
  /// first revision is large, or both puts and deletes a key.
  static List<RevisionBatch> plan(Collection<RevisionQueue.Change> waiting) {
    var changes = distinguishable(waiting);
    var batches = new ArrayList<RevisionBatch>();
    int next = 0;
    while (next < Math.min(changes.size(), MAX_CHAINED)) {
      int start = next;
      var leaves = new ArrayList<TxnRequest>();
      for (long bytes = 0; next < changes.size(); next++) {
        var change = changes.get(next);
        var leaf =
            EtcdTransaction.of(
                change, RevisionWrites.plain(change), next == 0 ? null : changes.get(next - 1));
        bytes += leaf.getSerializedSize();
        if (bytes > MAX_BYTES && next > start) {
          break;
        }
        leaves.add(leaf);
      }
      var part = changes.subList(start, next);
      batches.add(new RevisionBatch(part, search(part, leaves)));
    }
    return batches;
  }

  /// The prefix in which conditions can identify each state. They cannot tell a deleted key from
  /// one that is not yet created.
  private static List<RevisionQueue.Change> distinguishable(
      Collection<RevisionQueue.Change> waiting) {
    var types = new HashMap<ByteString, Event.EventType>();
    var changes = new ArrayList<RevisionQueue.Change>();
    for (var change : waiting) {
      if (changes.size() == MAX_REVISIONS
          || (!changes.isEmpty() && change.revision() != changes.getLast().revision() + 1)
          || (change.events().size() > 1 && change.bytes() > 4 * MAX_BYTES)) {
        return changes;
      }
      for (var event : change.events()) {
        if (types.computeIfAbsent(event.getKv().getKey(), _ -> event.getType())
            != event.getType()) {
          return changes;
        }
      }
      changes.add(change);
    }
    return changes;
  }

  private static TxnRequest search(List<RevisionQueue.Change> changes, List<TxnRequest> leaves) {
    int size = changes.size();
    if (size == 1) {
      return leaves.getFirst();
    }
    int half = size / 2;
    var node =
        TxnRequest.newBuilder().addCompare(EtcdTransaction.hasApplied(changes.get(half - 1)));
    node.addSuccessBuilder()
        .setRequestTxn(search(changes.subList(half, size), leaves.subList(half, size)));
    node.addFailureBuilder()
        .setRequestTxn(search(changes.subList(0, half), leaves.subList(0, half)));
    return node.build();
  }

  /// The keyspace's revision that the request has applied with this response, or 0 for none.
  long applied(TxnResponse response) {
    var rest = changes;
    var node = response;
    while (rest.size() > 1) {
      int half = rest.size() / 2;
      rest = node.getSucceeded() ? rest.subList(half, rest.size()) : rest.subList(0, half);
      node = node.getResponses(0).getResponseTxn();
    }
    return node.getSucceeded() ? rest.getFirst().revision() : 0;
  }
}
