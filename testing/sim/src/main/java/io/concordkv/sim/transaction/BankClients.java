package io.concordkv.sim.transaction;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Event;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.Node;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.transaction.CommitOutcome;
import io.concordkv.node.transaction.ExpiringCommit;
import io.concordkv.sim.cluster.SimCluster;
import io.concordkv.sim.cluster.SimNode;
import io.concordkv.sim.cluster.SwarmConfig;
import io.concordkv.sim.cluster.SwarmToggle;
import io.concordkv.sim.model.ApiModel;
import io.concordkv.sim.transaction.ObservedTransaction.Outcome;
import io.concordkv.sim.transaction.PlannedTransaction.Kind;
import io.concordkv.sim.violation.Violation;
import io.concordkv.testkit.Simulation;
import io.concordkv.txn.TransactionRank;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/// Clients that move amounts between accounts in several keyspaces. The sum of all accounts is 0 at
/// any time.
///
/// A client reads the accounts, and commits on the condition that they are unchanged. It sends a
/// commit without a response again, with the same idempotency key, to any node. Other transactions
/// only read, or write without a condition. Some also add to a tally, mostly with a bound that
/// concurrent adds decide, and some to a counter that expires.
///
/// With locks, half of the clients lock an account before they read it, with different priorities.
/// Some of them never release their locks.
public final class BankClients {
  /// The names of the keyspaces begin with this.
  public static final String PREFIX = "bank";

  private static final Duration PAUSE = Duration.ofMillis(30);
  private static final int CLIENTS = 3;
  private static final String NOTE = "note";

  /// The time after which a client gives up waiting for a response.
  private static final Duration PATIENCE = Duration.ofSeconds(4);

  private final Simulation simulation;
  private final SimCluster cluster;
  private final SplittableRandom chance;
  private final SplittableRandom addChance;
  private final TransferGenerator transfers;
  private final TransientKeyspaces transients;

  /// Decides about the use of locks. It is null if no client uses them.
  private final @Nullable SplittableRandom lockChance;

  private final boolean everywhere;
  private final int keyspaces;
  private final List<ObservedTransaction> history = new ArrayList<>();
  private final TreeMap<Long, PlannedTransaction> open = new TreeMap<>();
  private final List<ObservedAddError> addErrors = new ArrayList<>();
  private long numbers;
  private boolean stopped;

  public BankClients(Simulation simulation, SimCluster cluster, SwarmConfig swarm) {
    lockChance = swarm.has(SwarmToggle.LOCKS) ? simulation.random("bank/locks") : null;
    everywhere = swarm.replicatesEverywhere();
    this.simulation = simulation;
    this.cluster = cluster;
    chance = simulation.random("bank");
    addChance = simulation.random("bank/adds");
    transfers = new TransferGenerator(simulation.random("bank/transfers"));
    transients = new TransientKeyspaces(simulation.random("bank/transients"));
    keyspaces = chance.nextInt(2, 5);
  }

  public void start() {
    for (int i = 0; i < CLIENTS; i++) {
      later(this::next);
    }
  }

  /// Ends all transactions before their commit. Commits that were sent continue.
  public void stop() {
    stopped = true;
  }

  private void later(Runnable task) {
    simulation.world().after(PAUSE, task);
  }

  private void next() {
    if (stopped) {
      return;
    }
    var node = someNode();
    var banks = node == null ? new TreeMap<Long, Integer>() : banks(map(node));
    if (node != null && banks.size() < keyspaces) {
      var settings =
          KeyspaceSettings.DEFAULT
              .withReplicas(everywhere ? 0 : chance.nextInt(4))
              .withFlushBytes(4 << 10)
              .withTransactions(true);
      Reply<ShardMap> ignored = Reply.from(_ -> {}, _ -> {});
      node.keyspaces().create(PREFIX + chance.nextInt(keyspaces), settings, ignored);
    }
    if (node == null || banks.size() < 2) {
      later(this::next);
      return;
    }
    var transaction = plan(new ArrayList<>(banks.keySet()));
    transaction.transients = transients.parts(transaction.number, map(node));
    proceed(transaction);
  }

  private PlannedTransaction plan(List<Long> shards) {
    int drawn = chance.nextInt(10);
    var kind = drawn < 6 ? Kind.TRANSFER : drawn < 8 ? Kind.NOTE : Kind.AUDIT;
    var changes = new TreeMap<ShardKey, Long>();
    switch (kind) {
      case TRANSFER -> changes.putAll(transfers.transfer(shards));
      case NOTE ->
          transfers.read(shards).forEach(key -> changes.put(new ShardKey(key.shard(), NOTE), 0L));
      case AUDIT -> transfers.read(shards).forEach(key -> changes.put(key, 0L));
    }
    var planned = new PlannedTransaction(++numbers, simulation.nanos(), kind, changes, chance);
    if (lockChance != null && lockChance.nextBoolean()) {
      planned.locks = new AccountLocks(lockChance);
    }
    planned.drawBound(addChance);
    return planned;
  }

  /// Locks an account, and then continues. Without the lock, too: the commit checks everything.
  private void lock(PlannedTransaction transaction, AccountLocks locks, ShardKey key) {
    locks.tried.add(key);
    var same = cluster.serving().stream().filter(each -> each.id() == locks.gateway).findFirst();
    var node = same.isPresent() ? same.get().up() : someNode();
    var keyspace = node == null ? null : banks(map(node)).get(key.shard());
    if (node == null || keyspace == null) {
      later(this::next);
      return;
    }
    locks.gateway = node.id();
    var answering =
        new Answering<TransactionRank>(
            rank -> {
              locks.rank = rank;
              proceed(transaction);
            },
            code -> {
              if (code == ErrorCode.DEADLOCK) {
                later(this::next);
              } else {
                proceed(transaction);
              }
            });
    node.transactions().lock(locks.request(keyspace, key), answering.reply());
  }

  /// Locks all accounts, one after the other, until each request was granted once.
  ///
  /// @return the accounts that are not locked yet
  public Set<ShardKey> lockEverything() {
    var left = new TreeSet<ShardKey>();
    var node = someNode();
    if (lockChance != null && node != null) {
      for (long shard : banks(map(node)).keySet()) {
        left.addAll(TransferGenerator.accounts(shard));
      }
      List.copyOf(left).forEach(key -> lockAlone(key, left));
    }
    return left;
  }

  private void lockAlone(ShardKey key, Set<ShardKey> left) {
    var node = someNode();
    var keyspace = node == null ? null : banks(map(node)).get(key.shard());
    Runnable again = () -> later(() -> lockAlone(key, left));
    if (node == null || keyspace == null || lockChance == null) {
      again.run();
      return;
    }
    var answering =
        new Answering<TransactionRank>(
            rank -> {
              left.remove(key);
              node.transactions().release(rank);
            },
            _ -> again.run());
    node.transactions()
        .lock(new AccountLocks(lockChance).request(keyspace, key), answering.reply());
  }

  /// Reads the next account, or commits.
  private void proceed(PlannedTransaction transaction) {
    if (stopped) {
      return;
    }
    var tally = transaction.unreadTally();
    var key = tally == null ? transaction.unread() : tally;
    if (key == null) {
      open.put(transaction.number, transaction);
      Runnable commit = () -> commit(transaction, () -> later(this::next));
      if (transaction.hasBound()) {
        // Other clients get the time to change the tally and the accounts.
        simulation.world().after(PAUSE.multipliedBy(addChance.nextInt(6)), commit);
      } else {
        commit.run();
      }
      return;
    }
    var locks = transaction.locks;
    if (tally == null && locks != null && !locks.tried.contains(key)) {
      lock(transaction, locks, key);
      return;
    }
    var hosts =
        cluster.serving().stream()
            .filter(each -> Objects.requireNonNull(each.up()).hosted(key.shard()) != null)
            .toList();
    if (hosts.isEmpty()) {
      later(this::next);
      return;
    }
    var node = Objects.requireNonNull(hosts.get(chance.nextInt(hosts.size())).up());
    var shard = Objects.requireNonNull(node.hosted(key.shard()));
    long called = simulation.nanos();
    Answering<Answer<Result.Ranged>> answering =
        new Answering<>(
            answer -> {
              var pairs = answer.value().pairs();
              if (tally == null) {
                read(transaction, key, called, answer.value());
              } else {
                transaction.readTally(
                    pairs.isEmpty() ? 0 : Long.parseLong(pairs.getFirst().value().toUtf8()));
              }
              proceed(transaction);
            },
            _ -> later(this::next));
    shard.range(RangeQuery.of(Span.of(Bytes.of(key.key()))), false, answering.reply());
  }

  /// Each read is a transaction of its own, too, whatever becomes of the other one.
  private void read(
      PlannedTransaction transaction, ShardKey key, long called, Result.Ranged answer) {
    var pair = answer.pairs().isEmpty() ? null : answer.pairs().getFirst();
    var balance = AccountBalance.parse(pair == null ? Bytes.EMPTY : pair.value());
    transaction.read(key, balance, pair == null ? 0 : pair.modRevision());
    var reads = new TreeMap<ShardKey, Long>();
    reads.put(key, balance.writer());
    long now = simulation.nanos();
    history.add(ObservedTransaction.of(++numbers, called, now, Outcome.COMMITTED, reads, Set.of()));
  }

  /// Sends the commit until its outcome is known.
  private void commit(PlannedTransaction transaction, Runnable then) {
    var node = someNode();
    if (node == null) {
      later(() -> commit(transaction, then));
      return;
    }
    var map = map(node);
    if (!transaction.transients.stream()
        .allMatch(part -> TransientKeyspaces.isOpen(map, part.keyspace()))) {
      // A dropped keyspace may have been the only one that knew the outcome.
      open.remove(transaction.number);
      history.add(transaction.record(Outcome.UNKNOWN, ObservedTransaction.NEVER));
      then.run();
      return;
    }
    boolean resent = transaction.wasSent();
    var request = transaction.request(banks(map));
    var answering =
        new Answering<CommitOutcome>(
            outcome -> {
              var add = request.outOfBounds(outcome);
              if (add != null) {
                addErrors.add(transaction.recordError(add, ++numbers, simulation.nanos()));
              }
              boolean committed = outcome instanceof CommitOutcome.Committed;
              end(transaction, committed ? Outcome.COMMITTED : Outcome.FAILED);
              then.run();
            },
            code -> {
              // An earlier request may still commit, unless a shard has refused this one.
              if (code == ErrorCode.NO_SPACE
                  || (!resent
                      && (code == ErrorCode.LOCK_TIMEOUT
                          || code == ErrorCode.UNHEALTHY
                          || code == ErrorCode.NOT_CAPABLE))) {
                end(transaction, Outcome.FAILED);
                then.run();
              } else {
                later(() -> commit(transaction, then));
              }
            });
    var host = new SimCommitHost(simulation, cluster, node, addChance);
    var ttls = PlannedTransaction.ttls(request);
    new ExpiringCommit(node.transactions(), host, request, ttls, answering.reply()).start();
  }

  private void end(PlannedTransaction transaction, Outcome outcome) {
    open.remove(transaction.number);
    history.add(
        transaction.record(transients.promised(transaction.number, outcome), simulation.nanos()));
  }

  /// A request that ends by its first response, or after [#PATIENCE].
  private final class Answering<T> {
    private final Consumer<T> done;
    private final Consumer<@Nullable ErrorCode> failed;
    private boolean ended;

    Answering(Consumer<T> done, Consumer<@Nullable ErrorCode> failed) {
      this.done = done;
      this.failed = failed;
      simulation.world().after(PATIENCE, () -> end(() -> failed.accept(null)));
    }

    Reply<T> reply() {
      return Reply.from(
          value -> end(() -> done.accept(value)),
          (ConcordException error) -> end(() -> failed.accept(error.code())));
    }

    private void end(Runnable task) {
      if (!ended) {
        ended = true;
        task.run();
      }
    }
  }

  private @Nullable Node someNode() {
    var up = cluster.serving();
    return up.isEmpty() ? null : up.get(chance.nextInt(up.size())).up();
  }

  private static ShardMap map(Node node) {
    return node.defaultShard().stateMachine().shardMap();
  }

  /// The keyspace of each shard with accounts.
  private static SortedMap<Long, Integer> banks(ShardMap map) {
    var banks = new TreeMap<Long, Integer>();
    for (var keyspace : map.keyspaces()) {
      if (keyspace.name().startsWith(PREFIX)) {
        map.shardsOf(keyspace.id()).forEach(shard -> banks.put(shard.id(), keyspace.id()));
      }
    }
    return banks;
  }

  /// The commits without a known outcome. After healing, all get one.
  public List<String> unanswered() {
    return open.values().stream().map(PlannedTransaction::toString).toList();
  }

  /// Checks all transactions of the run.
  ///
  /// @param models the content of each shard by its log; null if it has none
  public void judge(LongFunction<@Nullable ApiModel> models) {
    var node = cluster.serving().stream().map(SimNode::up).findFirst().orElse(null);
    if (node == null) {
      return;
    }
    var written = new TreeMap<ShardKey, List<Long>>();
    long sum = 0;
    for (long shard : banks(map(node)).keySet()) {
      var model = models.apply(shard);
      if (model != null) {
        sum += amounts(model);
        addWrites(shard, model, written);
        checkWindows(shard, model);
        written.put(new ShardKey(shard, PlannedTransaction.TALLY), checkTally(shard, model));
      }
    }
    open.values()
        .forEach(each -> history.add(each.record(Outcome.UNKNOWN, ObservedTransaction.NEVER)));
    TransactionCheck.check(history, written, addErrors);
    Violation.unless(sum == 0, TransactionCheck.ATOMIC, "the sum of all accounts is " + sum);
  }

  /// Whether the value of a key is an [AccountBalance].
  public static boolean isOfTransaction(String key) {
    return key.startsWith(TransferGenerator.ACCOUNT) || key.equals(NOTE);
  }

  private static long amounts(ApiModel model) {
    return model.all(model.revision()).stream()
        .filter(pair -> isOfTransaction(pair.key().toUtf8()))
        .mapToLong(pair -> AccountBalance.parse(pair.value()).amount())
        .sum();
  }

  /// The tally of a shard counts exactly the transactions that have added to it.
  ///
  /// @return these transactions, in the order of their adds
  private static List<Long> checkTally(long shard, ApiModel model) {
    var adders = new ArrayList<Long>();
    for (long revision = 2; revision <= model.revision(); revision++) {
      model.events(revision).stream()
          .map(Event::pair)
          .filter(pair -> isOfTransaction(pair.key().toUtf8()))
          .map(pair -> AccountBalance.parse(pair.value()).writer())
          .filter(PlannedTransaction::adds)
          .findFirst()
          .ifPresent(adders::add);
    }
    var tally = model.at(Bytes.of(PlannedTransaction.TALLY), model.revision());
    var value = tally == null ? "0" : tally.value().toUtf8();
    Violation.unless(
        value.equals(Integer.toString(adders.size())),
        TransactionCheck.ATOMIC,
        "shard %d has the tally %s after %d adds".formatted(shard, value, adders.size()));
    return adders;
  }

  /// Each life of the expiring counter has one lease, and counts from 1.
  private static void checkWindows(long shard, ApiModel model) {
    var window = Bytes.of(PlannedTransaction.WINDOW);
    long lease = 0;
    for (long revision = 2; revision <= model.revision(); revision++) {
      for (var event : model.events(revision)) {
        var pair = event.pair();
        if (event.kind() == Event.Kind.PUT && pair.key().equals(window)) {
          lease = pair.version() == 1 ? pair.lease() : lease;
          Violation.unless(
              lease != 0
                  && pair.lease() == lease
                  && pair.value().toUtf8().equals(Long.toString(pair.version())),
              TransactionCheck.ATOMIC,
              "shard %d has the expiring counter %s".formatted(shard, pair));
        }
      }
    }
  }

  private static void addWrites(
      long shard, ApiModel model, SortedMap<ShardKey, List<Long>> written) {
    for (long revision = 2; revision <= model.revision(); revision++) {
      for (Event event : model.events(revision)) {
        var key = event.pair().key().toUtf8();
        if (isOfTransaction(key)) {
          written
              .computeIfAbsent(new ShardKey(shard, key), _ -> new ArrayList<>())
              .add(AccountBalance.parse(event.pair().value()).writer());
        }
      }
    }
  }
}
