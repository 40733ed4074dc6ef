package io.concordkv.sim.standby;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Addition;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.watch.WatchAnswer;
import io.concordkv.mvcc.watch.WatchRequest;
import io.concordkv.mvcc.watch.WatchSink;
import io.concordkv.node.Node;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.IdempotencyKey;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.transaction.CommitOutcome;
import io.concordkv.node.transaction.CommitRequest;
import io.concordkv.sim.standby.PairHistory.Place;
import io.concordkv.sim.standby.PairHistory.Write;
import io.concordkv.sim.violation.Violation;
import io.concordkv.sim.workload.AsUser;
import io.concordkv.testkit.Simulation;
import io.concordkv.txn.Priority;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Clients that do not know which cluster is the primary: each request goes to any member of both.
final class PairClients {
  static final List<String> WHOLE = List.of("default", "a", "b");
  static final String SHARDED = "sharded";
  static final KeyspaceSettings SETTINGS =
      KeyspaceSettings.DEFAULT.withFlushBytes(32 << 10).withTransactions(true);

  private static final String TRANSIENT = "transient";
  private static final int LEASE_SECONDS = 4;
  private static final int MAX_SHARDS = 4;

  private final Simulation simulation;
  private final RandomGenerator random;
  private final SimSite first;
  private final PairHistory history;
  private final TreeMap<String, Long> watched = new TreeMap<>();
  private @Nullable Write latest;
  private @Nullable Renewal renewal;
  private long numbers;
  private boolean stopped;

  private record Renewal(long lease, long startNanos, int failovers) {}

  PairClients(Simulation simulation, SimSite first, PairHistory history) {
    this.simulation = simulation;
    this.first = first;
    this.history = history;
    random = simulation.random("clients");
    repeat(100, () -> at(keyspace(), this::put));
    repeat(100, this::read);
    repeat(120, this::commit);
    repeat(300, () -> at("a", this::renew));
    repeat(500, () -> at(keyspace(), this::changeOthers));
    repeat(500, () -> at(keyspace(), this::watch));
    if (random.nextBoolean()) {
      repeat(5000, () -> site().any().ifPresent(this::changeCatalog));
    }
  }

  void stop() {
    stopped = true;
  }

  private void repeat(int mostMillis, Runnable task) {
    simulation
        .world()
        .after(
            Duration.ofMillis(random.nextInt(1, mostMillis)),
            () -> {
              if (!stopped) {
                task.run();
                repeat(mostMillis, task);
              }
            });
  }

  /// The second cluster gets requests once it has become the standby.
  private SimSite site() {
    var site =
        random.nextBoolean() && first.other().is(pair -> pair.generation() > 0)
            ? first.other()
            : first;
    return site.closed ? site.other() : site;
  }

  private String keyspace() {
    return WHOLE.get(random.nextInt(WHOLE.size()));
  }

  private void at(String keyspace, BiConsumer<String, SimSite.Store> request) {
    site().store(keyspace).ifPresent(store -> request.accept(keyspace, store));
  }

  /// Gives `then` the response of a primary, with the generation in which that was the primary.
  private <T> Reply<T> served(Node node, BiConsumer<T, Long> then) {
    long start = simulation.nanos();
    boolean odd = first.nodes().contains(node);
    return Reply.from(
        answer -> {
          // A member may not know the latest generation of its cluster. The clusters alternate as
          // the primary.
          long known =
              (odd ? first : first.other())
                  .nodes().stream()
                      .mapToLong(each -> SimSite.pair(each).generation())
                      .max()
                      .orElse(0);
          long generation = Math.max(1, (known % 2 == 1) == odd ? known : known - 1);
          history.served(generation, start);
          then.accept(answer, generation);
        },
        _ -> {});
  }

  private static <T> Reply<T> ignored() {
    return Reply.from(_ -> {}, _ -> {});
  }

  private Place place(String keyspace) {
    return new Place(keyspace, Bytes.of("k" + ++numbers));
  }

  private static Operation.Put put(Bytes key, long lease) {
    return new Operation.Put(key, key, lease, false, false, false);
  }

  private void put(String keyspace, SimSite.Store store) {
    var write = new Write(List.of(place(keyspace)));
    history.writes.add(write);
    if (numbers % 3 != 0) {
      put(write, store, null);
      return;
    }
    // A copy arrives later, perhaps after the other cluster has taken over.
    var key = Bytes.of("order " + numbers);
    put(write, store, IdempotencyKey.parse(key, IdempotencyKey.FIRST));
    var late = IdempotencyKey.parse(key, numbers % 2 == 0 ? IdempotencyKey.FIRST : 3000);
    simulation
        .world()
        .after(Duration.ofSeconds(3), () -> at(keyspace, (_, other) -> put(write, other, late)));
  }

  private void put(Write write, SimSite.Store store, @Nullable IdempotencyKey key) {
    Reply<Answer<Result>> reply =
        served(
            store.node(),
            (answer, generation) -> {
              if (write.generation < 0) {
                write.generation = generation;
                write.revision = answer.value().revision();
                latest = write;
              }
            });
    var caller = AsUser.caller(Caller.NOBODY.credentials(), key);
    store.shard().write(put(write.places.getFirst().key(), 0), new AsUser<>(reply, caller));
  }

  private void read() {
    var write = latest;
    if (write != null) {
      var place = write.places.getFirst();
      at(
          place.keyspace(),
          (_, store) ->
              store
                  .shard()
                  .range(
                      RangeQuery.of(Span.of(place.key())),
                      false,
                      served(
                          store.node(),
                          (answer, _) ->
                              Violation.unless(
                                  answer.value().count() == 1 || !history.mustExist(write),
                                  "standby.switchover",
                                  () -> "a read lacks " + place))));
    }
  }

  private void commit() {
    var places =
        Stream.of("default", "a", "b", SHARDED, SHARDED)
            .filter(_ -> random.nextBoolean())
            .map(this::place)
            .toList();
    if (places.size() > 1) {
      var write = new Write(places);
      history.writes.add(write);
      send(write, new ByteWriter().u64(0).u64(numbers).finish(), 0);
    }
  }

  /// Some commits are sent again although they have succeeded, as after a lost response. Commits
  /// with three keys add to them.
  private void send(Write write, Bytes key, int attempt) {
    site()
        .any()
        .ifPresent(node -> {
          boolean once =
              attempt == 0
                  && random.nextInt(4) == 0
                  && SimSite.map(node).keyspace(TRANSIENT) != null;
          var operations = new TreeMap<Integer, List<Operation>>();
          var conditions = new TreeMap<Integer, List<Compare>>();
          for (var place :
              once
                  ? Stream.concat(write.places.stream(), Stream.of(place(TRANSIENT))).toList()
                  : write.places) {
            var keyspace = SimSite.map(node).keyspace(place.keyspace());
            if (keyspace == null) {
              return;
            }
            var writes = operations.computeIfAbsent(keyspace.id(), _ -> new ArrayList<>());
            var compares = conditions.computeIfAbsent(keyspace.id(), _ -> new ArrayList<>());
            if (write.places.size() == 3) {
              var add = new Addition(place.key(), 1, 0, Long.MAX_VALUE);
              compares.add(add.condition());
              writes.add(add.put());
            } else {
              writes.add(put(place.key(), 0));
            }
          }
          var parts =
              operations.entrySet().stream()
                  .map(each ->
                      new CommitRequest.Part(
                          each.getKey(),
                          Principal.NOBODY,
                          List.of(),
                          conditions.getOrDefault(each.getKey(), List.of()),
                          each.getValue()))
                  .toList();
          node.transactions()
              .commit(
                  CommitRequest.withoutAge(parts, Priority.NORMAL, null, key, attempt > 0, 2000),
                  served(
                      node,
                      (outcome, generation) -> {
                        if (outcome instanceof CommitOutcome.Committed && write.generation < 0) {
                          write.generation = generation;
                        }
                      }));
          if (!once && attempt == 0 && random.nextInt(3) == 0) {
            simulation.world().after(Duration.ofSeconds(3), () -> send(write, key, 1));
          }
        });
  }

  private void renew(String keyspace, SimSite.Store store) {
    var last = renewal;
    long start = simulation.nanos();
    // A grant just before a failover may be lost.
    int failovers =
        store.site().other().is(pair -> pair.role().follows()) && !store.site().mute
            ? history.failovers()
            : -1;
    if (last == null) {
      long id = ++numbers;
      store
          .shard()
          .grantLease(
              id,
              LEASE_SECONDS,
              served(store.node(), (_, _) -> renewal = new Renewal(id, start, failovers)));
      return;
    }
    store
        .shard()
        .keepAlive(
            last.lease,
            served(
                store.node(),
                (answer, _) -> {
                  boolean due =
                      simulation.nanos() - last.startNanos > LEASE_SECONDS * 950_000_000L
                          || last.failovers != history.failovers();
                  Violation.unless(
                      answer.value() > 0 || due,
                      "standby.switchover",
                      "a lease of " + keyspace + " has ended early");
                  renewal = answer.value() > 0 ? new Renewal(last.lease, start, failovers) : null;
                }));
  }

  /// The other kinds of records. The comparison of both clusters checks them.
  private void changeOthers(String keyspace, SimSite.Store store) {
    var shard = store.shard();
    long id = ++numbers;
    var key = Bytes.of("other" + random.nextInt(5));
    var role = "role" + random.nextInt(3);
    switch (random.nextInt(6)) {
      case 0 ->
          shard.grantLease(id, 2, Reply.from(_ -> shard.write(put(key, id), ignored()), _ -> {}));
      case 1 ->
          shard.write(new Operation.DeleteRange(Span.prefix(Bytes.of("other")), true), ignored());
      case 2 ->
          shard
              .accounts()
              .change(
                  random.nextBoolean()
                      ? new AuthChange.AddRole(role)
                      : new AuthChange.DeleteRole(role),
                  ignored());
      case 3 ->
          shard.compact(Math.max(1, watched.getOrDefault(keyspace, 0L) - 100), false, ignored());
      default -> {
        var exists = new Compare(Span.of(key), Compare.Target.VALUE, Compare.Result.EQUAL, 0, key);
        shard.write(
            new Operation.GuardedCommit(List.of(exists), List.of(), List.of(put(key, 0))),
            ignored());
      }
    }
  }

  private void changeCatalog(Node node) {
    var shards = SimSite.shards(node, SHARDED);
    if (random.nextInt(4) == 0 && !shards.isEmpty() && shards.size() < MAX_SHARDS) {
      node.splits().begin(shards.get(random.nextInt(shards.size())).id(), ignored());
    } else if (SimSite.map(node).keyspace(TRANSIENT) == null) {
      node.keyspaces().create(TRANSIENT, SETTINGS, ignored());
    } else {
      node.keyspaces().drop(TRANSIENT, ignored());
    }
  }

  /// Continues the watch of a keyspace at this member for a while, from a little earlier.
  private void watch(String keyspace, SimSite.Store store) {
    long from = Math.max(2, watched.getOrDefault(keyspace, 0L) - random.nextInt(10));
    var handle = store.shard().watch(new Watcher(keyspace, from), Caller.NOBODY);
    handle.create(
        new WatchRequest(Span.prefix(Bytes.EMPTY), from, 0, false, false, false, false, false));
    simulation.world().after(Duration.ofSeconds(2), handle::close);
  }

  private final class Watcher implements WatchSink {
    private final String keyspace;
    private long next;

    Watcher(String keyspace, long next) {
      this.keyspace = keyspace;
      this.next = next;
    }

    @Override
    public boolean ready() {
      return true;
    }

    @Override
    public void send(WatchAnswer answer) {
      if (answer.compactRevision() > watched.getOrDefault(keyspace, 0L)) {
        Violation.unless(
            history.failovers() > 0,
            "standby.switchover",
            "a watch of " + keyspace + " must list again");
        watched.put(keyspace, answer.compactRevision() + 10);
      }
      answer.events().stream()
          .collect(
              Collectors.groupingBy(
                  each -> each.pair().modRevision(), TreeMap::new, Collectors.toList()))
          .forEach((revision, events) -> {
            Violation.unless(
                revision == next,
                "standby.switchover",
                () -> "a watch of %s got revision %d, not %d".formatted(keyspace, revision, next));
            history.saw(keyspace, next++, events);
            watched.merge(keyspace, revision, Math::max);
          });
    }
  }
}
