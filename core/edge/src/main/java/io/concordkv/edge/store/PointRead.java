package io.concordkv.edge.store;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.memory.AssembledAnswer;
import io.concordkv.edge.wire.KvRequests;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardRouter;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.ReadRequest;
import io.concordkv.proto.v1.ReadResponse;
import io.concordkv.proto.v1.ReadVersion;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongUnaryOperator;
import java.util.stream.Stream;

/// Reads ranges of several keyspaces as of one point in time.
///
/// 1. One call to each shard reads its ranges at one revision.
/// 2. If there was more than one call, a second one checks that the results are still true. Then
///    all of them were true at the end of step 1. Otherwise the read starts again. Beyond the
///    limit, only created and deleted keys matter, because the result has just their count. A key
///    that was created and deleted between the calls leaves no trace in the range, so any such key
///    in the shard counts as a change.
/// 3. The second call also checks the earlier reads of the client.
///
/// Step 2 also notices an outdated result of step 1. So the first step reads single keys from the
/// nearest replica, which saves a quorum round. Ranges need the newest state in both steps.
///
/// Other clients may change a large range all the time. So after two failures, the read locks all
/// ranges for a moment ([StoreGateway#pointInTime]), and reads the revisions of that moment. If the
/// locks are refused, a read of one keyspace takes a cut of it instead ([StoreGateway#cut]).
public final class PointRead {
  /// Number of failures after which the read locks the ranges.
  private static final int OPTIMISTIC_ROUNDS = 2;

  /// Maximum number of times that the read starts.
  private static final int MAX_ROUNDS = 5;

  /// Estimated memory of the requests, responses and versions for one range in one shard.
  private static final int QUERY_BYTES = 512;

  private static final Status ALWAYS_CHANGED =
      Status.ABORTED.withDescription(
          "concordkv: other clients changed the keys during each of "
              + MAX_ROUNDS
              + " reads: read fewer keys at once, or try again");

  private static final long ANY_DELETION = Long.MAX_VALUE;

  /// The result of a read in one shard.
  ///
  /// @param since the result is outdated if a key was created after this revision and deleted again
  private record Expected(ReadVersion version, long since) {}

  private final KeyspaceCalls calls;
  private final StoreGateway gateway;
  private final ReadRequest request;
  private final int operations;
  private final AssembledAnswer memory;
  private final Consumer<ReadResponse> done;
  private final Consumer<Status> failed;

  /// By the name of the keyspace.
  private final Map<String, ShardRouter> routers = new HashMap<>();

  /// The revisions of one point in time, by shard. If it is empty, the read takes the newest ones.
  private Map<Long, Long> revisions = Map.of();

  /// The reads of the current attempt, one for each range.
  private List<RangeReading> readings = List.of();

  /// The number of starts with the newest state.
  private int round;

  /// Whether this is the first attempt.
  private boolean first = true;

  /// The number of calls of step 1.
  private int callCount;

  /// @param operations maximum number of ranges in one call to a shard
  public PointRead(
      KeyspaceCalls calls,
      StoreGateway gateway,
      ReadRequest request,
      int operations,
      AssembledAnswer memory,
      Consumer<ReadResponse> done,
      Consumer<Status> failed) {
    this.calls = calls;
    this.gateway = gateway;
    this.request = request;
    this.operations = operations;
    this.memory = memory;
    this.done = done;
    this.failed = failed;
  }

  public void start() {
    route(ranges().map(this::keyspace).distinct().iterator());
  }

  /// The ranges to read and to check.
  private Stream<KeyRange> ranges() {
    return Stream.concat(
        request.getRangesList().stream(),
        request.getValidateList().stream().map(ReadVersion::getRange));
  }

  /// Finds the shards of all keyspaces, one after the other, and then begins to read.
  private void route(Iterator<String> keyspaces) {
    while (keyspaces.hasNext()) {
      var name = keyspaces.next();
      // The search or this loop continues, whichever comes second. So the stack does not grow.
      var second = new AtomicBoolean();
      gateway.shards(
          name,
          found -> {
            routers.put(name, found.router());
            if (second.getAndSet(true)) {
              route(keyspaces);
            }
          },
          error -> calls.refuse(name, error));
      if (!second.getAndSet(true)) {
        return;
      }
    }
    if (request.getLock() && request.getRangesCount() > 0) {
      first = false;
      lock();
    } else {
      read();
    }
  }

  /// The shards that can have keys of a range, at least one.
  private List<Long> shards(KeyRange range) {
    var router = Objects.requireNonNull(routers.get(keyspace(range)));
    if (router.isWhole()) {
      return List.of(ShardQueries.ONLY);
    }
    var span = KvRequests.span(range.getKey(), range.getRangeEnd());
    var found = router.shards(span);
    return found.isEmpty()
        ? List.of(router.shard(span.key()).id())
        : found.stream().map(ShardDescriptor::id).toList();
  }

  private String keyspace(KeyRange range) {
    return calls.keyspace(range.getKeyspace());
  }

  /// The revision to read, or 0 for the newest.
  private long revision(String keyspace, long shard) {
    if (revisions.isEmpty()) {
      return 0;
    }
    long id =
        shard == ShardQueries.ONLY
            ? Objects.requireNonNull(routers.get(keyspace)).all().getFirst().id()
            : shard;
    return revisions.getOrDefault(id, 0L);
  }

  /// Whether all shards are read at the revisions of one moment.
  private boolean isLocked() {
    return ranges()
        .allMatch(range ->
            shards(range).stream().allMatch(shard -> revision(keyspace(range), shard) > 0));
  }

  private ShardQueries queries() {
    return new ShardQueries(operations, this::revision);
  }

  private void read() {
    callCount = 0;
    readings = List.of();
    memory.clear();
    try {
      memory.part().resize(QUERY_BYTES * ranges().mapToLong(range -> shards(range).size()).sum());
    } catch (ConcordException e) {
      calls.refuse(calls.keyspace(""), e);
      return;
    }
    readings =
        request.getRangesList().stream()
            .map(range ->
                new RangeReading(range, keyspace(range), shards(range), request.getLimit()))
            .toList();
    var queries = queries();
    readings.forEach(reading -> reading.ask(queries));
    boolean older =
        first && queries.calls() > 1 && readings.stream().allMatch(RangeReading::isSingle);
    first = false;
    if (older) {
      queries.acceptOlderState();
    } else {
      round++;
    }
    send(queries);
  }

  private void send(ShardQueries queries) {
    callCount += queries.calls();
    queries.send(calls, memory, this::received);
  }

  private void received(List<RangeResponse> answers) {
    var next = queries();
    int from = 0;
    for (var reading : readings) {
      int to = from + reading.asked();
      reading.receive(answers.subList(from, to), next);
      from = to;
    }
    if (next.isEmpty()) {
      check();
    } else {
      send(next);
    }
  }

  private void check() {
    var queries = queries();
    var versions = new ArrayList<Expected>();
    for (var earlier : request.getValidateList()) {
      if (earlier.getShardsCount() == 0 && shards(earlier.getRange()).size() > 1) {
        calls.refuse(
            keyspace(earlier.getRange()), new ConcordException(ErrorCode.READ_WITHOUT_SHARDS));
        return;
      }
      ask(earlier, _ -> ANY_DELETION, ReadVersions::check, queries, versions);
    }
    int earlier = versions.size();
    if (callCount > 1 && revisions.isEmpty()) {
      for (var reading : readings) {
        LongUnaryOperator since =
            reading.isSingle() && !reading.isEmpty() ? _ -> ANY_DELETION : reading::revision;
        ask(reading.version(), since, ReadVersions::check, queries, versions);
        if (reading.isCut()) {
          ask(reading.countedVersion(), since, ReadVersions::checkKeys, queries, versions);
        }
      }
    }
    queries.send(calls, memory, now -> checked(versions, now, earlier));
  }

  /// Adds a request to each shard of the version, and the part of the version in that shard.
  private void ask(
      ReadVersion version,
      LongUnaryOperator since,
      Function<ReadVersion, RangeRequest> check,
      ShardQueries queries,
      List<Expected> versions) {
    for (long shard : shards(version.getRange())) {
      var part = ReadVersions.in(version, shard);
      versions.add(new Expected(part, since.applyAsLong(shard)));
      queries.add(
          keyspace(version.getRange()),
          shard,
          check.apply(part).toBuilder().setWithDeleted(true).build());
    }
  }

  /// @param earlier the number of versions that belong to earlier reads of the client
  private void checked(List<Expected> versions, List<RangeResponse> now, int earlier) {
    if (allUnchanged(versions, now, earlier, versions.size())) {
      memory.trim();
      done.accept(
          ReadResponse.newBuilder()
              .addAllResults(readings.stream().map(RangeReading::result).toList())
              .setLocked(isLocked())
              .setUnchanged(allUnchanged(versions, now, 0, earlier))
              .build());
    } else if (round == OPTIMISTIC_ROUNDS) {
      lock();
    } else if (round < MAX_ROUNDS) {
      read();
    } else {
      failed.accept(ALWAYS_CHANGED);
    }
  }

  /// Finds a point in time at which other clients change nothing.
  private void lock() {
    gateway.pointInTime(ranges().distinct().toList(), calls, this::readAt, _ -> withoutLocks());
  }

  /// The read exceeds a limit of transactions, or a keyspace takes no part in them. A cut needs a
  /// completed round, because that has checked the permissions.
  private void withoutLocks() {
    if (routers.size() == 1 && round > 0) {
      gateway.cut(routers.values().iterator().next(), this::readAt);
    } else {
      read();
    }
  }

  private void readAt(Map<Long, Long> found) {
    revisions = found;
    read();
  }

  private static boolean allUnchanged(
      List<Expected> versions, List<RangeResponse> now, int from, int to) {
    for (int i = from; i < to; i++) {
      var expected = versions.get(i);
      if (!ReadVersions.isUnchanged(expected.version, now.get(i))
          || now.get(i).getDeletedCreateRevision() > expected.since) {
        return false;
      }
    }
    return true;
  }
}
