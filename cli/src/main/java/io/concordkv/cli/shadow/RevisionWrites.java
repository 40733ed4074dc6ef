package io.concordkv.cli.shadow;

import com.google.protobuf.ByteString;
import io.concordkv.base.Bytes;
import io.concordkv.cli.source.KeySpan;
import io.concordkv.cli.source.RevisionQueue;
import io.concordkv.cli.source.RevisionReads;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.mvccpb.Event;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.function.LongPredicate;

/// Turns the events of one revision into a change that causes the same events in a copy.
///
/// One request can delete any number of keys, but a request has a limit. So many deletions become
/// ranges again, or the revocation of their lease.
final class RevisionWrites {
  private final ShadowKeyspace keyspace;
  private final RevisionQueue.Change change;
  private final List<Event> events;

  private RevisionWrites(ShadowKeyspace keyspace, RevisionQueue.Change change) {
    this.keyspace = keyspace;
    this.change = change;
    events = change.events();
  }

  /// One operation for each event.
  static Mutation plain(RevisionQueue.Change change) {
    return commit(change.events().stream().map(RevisionWrites::operation).toList());
  }

  /// A change with at most `maxOperations` operations if there is one, else [#plain].
  ///
  /// @param keyspace it must have the revision before `change`
  /// @param endsWith whether the copy's keys with this lease are those that `change` deletes
  static Mutation compact(
      RevisionQueue.Change change,
      ShadowKeyspace keyspace,
      int maxOperations,
      LongPredicate endsWith)
      throws InterruptedException {
    try {
      return new RevisionWrites(keyspace, change).compact(maxOperations, endsWith);
    } catch (RevisionReads.Compacted unknown) {
      return plain(change);
    }
  }

  private Mutation compact(int maxOperations, LongPredicate endsWith) throws InterruptedException {
    long lease = endOfRange(0) == events.size() - 1 ? 0 : commonLease();
    if (lease != 0 && endsWith.test(lease)) {
      return new Mutation.RevokeLease(lease);
    }
    var operations = new ArrayList<Operation>();
    int from = 0;
    while (from < events.size() && operations.size() < maxOperations) {
      int last = endOfRange(from);
      operations.add(
          last == from
              ? operation(events.get(from))
              : new Operation.DeleteRange(
                  new Span(bytes(key(from)), bytes(KeySpan.after(key(last)))), false));
      from = last + 1;
    }
    return from == events.size() ? commit(operations) : plain(change);
  }

  /// The last event that one deletion of a range causes together with the event `from`.
  private int endOfRange(int from) throws InterruptedException {
    int good = from;
    int step = 1;
    int limit = endOfRun(from);
    boolean grows = true;
    while (step > 0 && good < limit) {
      int tried = Math.min(limit, good + step);
      if (hasNoOtherKeys(from, tried)) {
        good = tried;
      } else {
        limit = tried - 1;
        grows = false;
      }
      step = grows ? step * 8 : Math.ceilDiv(limit - good, 2);
    }
    return good;
  }

  /// The last of the deletions from `from` on whose keys ascend.
  private int endOfRun(int from) {
    var order = ByteString.unsignedLexicographicalComparator();
    int last = from;
    while (last + 1 < events.size()
        && isDeletion(events.get(last))
        && isDeletion(events.get(last + 1))
        && order.compare(key(last), key(last + 1)) < 0) {
      last++;
    }
    return last;
  }

  private boolean hasNoOtherKeys(int from, int last) throws InterruptedException {
    var range = RangeRequest.newBuilder().setKey(key(from)).setRangeEnd(KeySpan.after(key(last)));
    return before(range.setCountOnly(true)).getCount() == last - from + 1;
  }

  /// The lease whose end may have caused all events; 0: none.
  private long commonLease() throws InterruptedException {
    if (endOfRun(0) != events.size() - 1) {
      return 0;
    }
    var leases = new HashSet<Long>();
    for (int place : List.of(0, events.size() / 2, events.size() - 1)) {
      var pairs = before(RangeRequest.newBuilder().setKey(key(place))).getKvsList();
      leases.add(pairs.isEmpty() ? 0 : pairs.getFirst().getLease());
    }
    return leases.size() == 1 ? leases.iterator().next() : 0;
  }

  private RangeResponse before(RangeRequest.Builder request) throws InterruptedException {
    return keyspace.read(request, change.revision() - 1);
  }

  private ByteString key(int place) {
    return events.get(place).getKv().getKey();
  }

  static boolean isDeletion(Event event) {
    return event.getType() == Event.EventType.DELETE;
  }

  private static Mutation commit(List<Operation> operations) {
    return new Operation.GuardedCommit(List.of(), operations, List.of());
  }

  private static Operation operation(Event event) {
    var pair = event.getKv();
    return isDeletion(event)
        ? new Operation.DeleteRange(Span.of(bytes(pair.getKey())), false)
        : new Operation.Put(
            bytes(pair.getKey()), bytes(pair.getValue()), pair.getLease(), false, false, false);
  }

  /// As [ShadowCommand#digest].
  static int digest(RevisionQueue.Change change) {
    return ShadowCommand.digest(
        change.events().stream().map(RevisionWrites::withoutValue).toList());
  }

  private static io.concordkv.mvcc.Event withoutValue(Event event) {
    var pair = event.getKv();
    return new io.concordkv.mvcc.Event(
        isDeletion(event) ? io.concordkv.mvcc.Event.Kind.DELETE : io.concordkv.mvcc.Event.Kind.PUT,
        new io.concordkv.mvcc.KeyValue(
            bytes(pair.getKey()),
            pair.getCreateRevision(),
            pair.getModRevision(),
            pair.getVersion(),
            pair.getLease(),
            Bytes.EMPTY),
        null);
  }

  private static Bytes bytes(ByteString bytes) {
    return Bytes.wrap(bytes.toByteArray());
  }
}
