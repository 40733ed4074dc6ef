package io.concordkv.cli.shadow;

import com.google.protobuf.ByteString;
import io.concordkv.base.Bytes;
import io.concordkv.cli.source.KeySpan;
import io.concordkv.cli.source.RevisionQueue;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.node.shadow.ShadowInput;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.mvccpb.Event;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongPredicate;

/// Turns the events of one revision into a change that causes the same events in a copy.
///
/// One request can delete any number of keys, but a request has a limit. So many deletions become
/// ranges again, or the revocation of their lease.
final class RevisionWrites {
  /// More scattered deletions than this suggest a revocation. It is etcd's default `--max-txn-ops`.
  private static final int USUAL_OPERATIONS = 128;

  /// Leaves room for the ranges that a later put of a deleted key requires.
  private static final int MAX_RANGES = ShadowInput.MAX_LARGE_CHANGES - USUAL_OPERATIONS;

  private static final int LARGE_VALUE_BYTES = 256;

  /// Reads the copy, which is at the revision before the change. The source may have compacted it.
  interface Reads {
    RangeResponse read(RangeRequest.Builder request, long revision) throws InterruptedException;
  }

  private final Reads copy;
  private final RevisionQueue.Change change;
  private final List<Event> events;

  /// The effect of the converted events on the number of keys, by key.
  private final TreeMap<Bytes, Integer> countChanges = new TreeMap<>();

  /// The keys that the remaining events put.
  private final TreeSet<Bytes> laterPuts = new TreeSet<>();

  private RevisionWrites(Reads copy, RevisionQueue.Change change) {
    this.copy = copy;
    this.change = change;
    events = change.events();
    events.stream()
        .filter(event -> !isDeletion(event))
        .forEach(put -> laterPuts.add(bytes(put.getKv().getKey())));
  }

  /// One operation for each event.
  static Mutation plain(RevisionQueue.Change change) {
    return commit(change.events().stream().map(RevisionWrites::operation).toList());
  }

  /// A change with few deletions. Only a range without an end covers a key that is put later,
  /// because etcd rejects any other as a duplicate key.
  ///
  /// @param endsWith whether the copy's keys with this lease are those that `change` deletes
  /// @param omitsValues whether to omit large unchanged values, as the client may have done
  static Mutation compact(
      RevisionQueue.Change change, Reads copy, LongPredicate endsWith, boolean omitsValues)
      throws InterruptedException {
    return new RevisionWrites(copy, change).compact(endsWith, omitsValues);
  }

  private Mutation compact(LongPredicate endsWith, boolean omitsValues)
      throws InterruptedException {
    var operations = new ArrayList<Operation>();
    int ranges = 0;
    int runEnd = -1;
    int from = 0;
    while (from < events.size()) {
      long lease = operations.size() == USUAL_OPERATIONS ? commonLease() : 0;
      if (lease != 0 && endsWith.test(lease)) {
        return new Mutation.RevokeLease(lease);
      }
      var event = events.get(from);
      if (isDeletion(event)) {
        runEnd = from > runEnd ? endOfRun(from) : runEnd;
        var span =
            ranges < MAX_RANGES || laterPuts.contains(keyBytes(from))
                ? range(from, runEnd)
                : span(from, from);
        operations.add(new Operation.DeleteRange(span, false));
        ranges += span.single() ? 0 : 1;
        while (from <= runEnd && span.contains(keyBytes(from))) {
          countChanges.merge(keyBytes(from++), -1, Integer::sum);
        }
      } else {
        var key = keyBytes(from++);
        operations.add(
            omitsValues && keepsLargeValue(event)
                ? new Operation.Put(key, Bytes.EMPTY, event.getKv().getLease(), false, true, false)
                : operation(event));
        laterPuts.remove(key);
        countChanges.merge(key, event.getKv().getVersion() == 1 ? 1 : 0, Integer::sum);
      }
    }
    return commit(operations);
  }

  private boolean keepsLargeValue(Event put) throws InterruptedException {
    var pair = put.getKv();
    return pair.getVersion() > 1
        && pair.getValue().size() >= LARGE_VALUE_BYTES
        && before(RangeRequest.newBuilder().setKey(pair.getKey())).getKvsList().stream()
            .anyMatch(old -> old.getValue().equals(pair.getValue()));
  }

  /// The longest range whose deletion causes the events from `from` to at most `runEnd`.
  private Span range(int from, int runEnd) throws InterruptedException {
    if (coversPut(span(from, runEnd))) {
      var unbounded = new Span(keyBytes(from), bytes(KeySpan.ZERO));
      if (count(unbounded) == runEnd - from + 1) {
        return unbounded;
      }
    }
    int good = from;
    int step = 1;
    int limit = runEnd;
    boolean grows = true;
    while (step > 0 && good < limit) {
      int tried = Math.min(limit, good + step);
      var span = span(from, tried);
      if (!coversPut(span) && count(span) == tried - from + 1) {
        good = tried;
      } else {
        limit = tried - 1;
        grows = false;
      }
      step = grows ? step * 8 : Math.ceilDiv(limit - good, 2);
    }
    return span(from, good);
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

  private Span span(int from, int last) {
    return from == last
        ? Span.of(keyBytes(from))
        : new Span(keyBytes(from), keyBytes(last).successor());
  }

  private boolean coversPut(Span span) {
    var put = laterPuts.ceiling(span.key());
    return put != null && span.contains(put);
  }

  /// The number of keys in `span` after the converted events.
  private long count(Span span) throws InterruptedException {
    var request =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFrom(span.key().toByteBuffer()))
            .setRangeEnd(ByteString.copyFrom(span.end().toByteBuffer()));
    var end = span.upper();
    var changed =
        end == null ? countChanges.tailMap(span.key()) : countChanges.subMap(span.key(), end);
    return before(request.setCountOnly(true)).getCount()
        + changed.values().stream().mapToLong(Integer::longValue).sum();
  }

  /// The lease whose end may have caused all events, or 0 if there is none.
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
    return copy.read(request, change.revision() - 1);
  }

  private ByteString key(int place) {
    return events.get(place).getKv().getKey();
  }

  private Bytes keyBytes(int place) {
    return bytes(key(place));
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

  /// Returns the [ShadowCommand#digest] of a change: the checksum of its events without their
  /// values.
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
