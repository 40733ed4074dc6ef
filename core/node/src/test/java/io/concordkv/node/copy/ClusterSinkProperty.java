package io.concordkv.node.copy;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.backup.journal.SourceIdentity;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.env.Env;
import io.concordkv.base.wiring.Completion;
import io.concordkv.node.journal.DestinationShard;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.RareCases;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The calls of a [ClusterDestination] give a cluster exactly the appended items, the cut and the
/// last catalog, although they are divided, lost, repeated and interrupted by new jobs.
final class ClusterSinkProperty {
  private static final RestoreDestination.Plan PLAN =
      new RestoreDestination.Plan("plan", RestoreDestination.Scope.REPLACE, false, 0);
  private static final Bytes LARGE = Bytes.wrap(new byte[230 << 10]);
  private static final long SHARD = 1;

  /// The state that the calls leave in a cluster.
  private static final class Target implements ClusterLink {
    final Gen gen;
    final Simulation simulation;
    final Env env;
    final List<JournalItem> staged = new ArrayList<>();
    final TreeMap<Integer, ClusterCatalog.Keyspace> keyspaces = new TreeMap<>();
    final TreeMap<Long, DestinationShard> shards = new TreeMap<>();
    long job;
    int calls;

    Target(Gen gen) {
      this.gen = gen;
      simulation = new Simulation(gen.seed());
      env = simulation.env("job");
    }

    @Override
    public void send(ClusterCall call, Bytes request, Completion<Bytes> reply) {
      assertThat(request.length()).as("the size of a call").isLessThan(512 << 10);
      boolean fails = call != ClusterCall.OPEN && gen.oneIn(5);
      var answer = fails && gen.flag() ? Bytes.EMPTY : apply(call, new ByteReader(request));
      calls += fails ? 0 : 1;
      env.loop()
          .post(
              fails
                  ? () -> reply.failed(new ConcordException(ErrorCode.TIMEOUT))
                  : () -> reply.done(answer));
    }

    private Bytes apply(ClusterCall call, ByteReader in) {
      if (call == ClusterCall.OPEN) {
        return new ByteWriter()
            .varint(++job)
            .list(List.copyOf(shards.values()), (out, each) -> each.write(out))
            .finish();
      }
      assertThat(in.varint()).isEqualTo(job);
      if (call == ClusterCall.ADOPT) {
        in.list(ByteReader::varint).forEach(shards::remove);
        for (var each : ClusterCatalog.read(in).keyspaces()) {
          keyspaces.put(each.id(), each);
          shards.computeIfAbsent(
              each.shards().getFirst().id(), id -> DestinationShard.of(id, each.id(), id));
        }
      } else if (call == ClusterCall.STAGE) {
        assertThat(in.varint()).isEqualTo(SHARD);
        staged.subList((int) in.varint(), staged.size()).clear();
        staged.addAll(in.list(JournalItem::read));
      } else {
        in.list(DestinationShard::read).forEach(each -> shards.put(each.source(), each));
      }
      return Bytes.EMPTY;
    }

    /// Waits for the success of a method of the destination, and returns the number of its calls.
    <T> int await(Consumer<Completion<T>> method) {
      var ends = new ArrayList<Object>();
      calls = 0;
      method.accept(Completion.of(ends::add, ends::add));
      assertThat(simulation.runUntil(() -> !ends.isEmpty(), Duration.ofMinutes(2))).isTrue();
      assertThat(ends).singleElement().isNotInstanceOf(ConcordException.class);
      return calls;
    }
  }

  /// A new base, which may stay incomplete, or records after a complete one.
  private static List<JournalItem> next(Gen gen, List<JournalItem> before) {
    long position = before.isEmpty() ? 0 : before.getLast().position();
    var items = new ArrayList<JournalItem>();
    if (before.isEmpty() || before.getLast() instanceof JournalItem.BasePiece || gen.oneIn(4)) {
      position += gen.between(1, 3);
      items.add(new JournalItem.BasePiece(position, 0, List.of(), Bytes.EMPTY));
      if (!gen.oneIn(4)) {
        items.add(new JournalItem.BaseEnd(position, 0, revision(position), 1, ShardPositions.NONE));
      }
    } else {
      boolean large = gen.oneIn(20);
      for (int i = gen.between(1, 4); i > 0; i--) {
        position++;
        items.add(
            new JournalItem.Change(
                position,
                0,
                revision(position),
                ShardPositions.NONE,
                false,
                List.of(),
                List.of(),
                large ? LARGE : gen.bytes(2)));
      }
    }
    return items;
  }

  private static long revision(long position) {
    return 10 * position;
  }

  @Test
  void a_cut_names_exactly_the_staged_items_up_to_its_position() {
    RareCases.check(
        20,
        (gen, cases) -> {
          var target = new Target(gen);
          var destination = new ClusterDestination(target.env, target, PLAN);
          var items = new ArrayList<JournalItem>();
          var ends = new TreeSet<Long>();
          int committed = 0;
          target.await(destination::open);
          for (int step = 0; step < 40; step++) {
            if (gen.oneIn(10)) {
              target.await(destination::open);
              items.subList(committed, items.size()).clear();
              ends.clear();
            }
            var run = next(gen, items);
            items.addAll(run);
            ends.add(run.getLast().position());
            cases.cover(
                "a divided append",
                target.<Boolean>await(reply -> destination.append(SHARD, run, reply)) > 1);
            assertThat(target.staged).isEqualTo(items);

            int count = gen.between(committed + 1, items.size());
            if (gen.flag() && !(items.get(count - 1) instanceof JournalItem.BasePiece)) {
              long position = items.get(count - 1).position();
              long before =
                  committed == 0 ? 0 : requireNonNull(target.shards.get(SHARD)).revision();
              target.<Boolean>await(reply ->
                  destination.commit(
                      new ShardPositions(new TreeMap<>(Map.of(SHARD, position))), reply));
              committed = count;
              var stored = requireNonNull(target.shards.get(SHARD));
              assertThat(stored.items()).isEqualTo(count);
              assertThat(stored.position()).isEqualTo(position);
              cases.cover("a cut within an append", !ends.contains(position));
              assertThat(stored.revision())
                  .isBetween(
                      ends.contains(position) ? revision(position) : before, revision(position));
            }
          }
        });
  }

  @Test
  void a_cluster_gets_each_new_or_changed_keyspace_and_forgets_those_that_earlier_jobs_left() {
    RareCases.check(
        12,
        (gen, cases) -> {
          var target = new Target(gen);
          var destination = new ClusterDestination(target.env, target, PLAN);
          var source = new TreeMap<Integer, ClusterCatalog.Keyspace>();
          int created = 0;
          for (int step = 0; step < 12; step++) {
            boolean reopens = step == 0 || gen.oneIn(3);
            if (reopens) {
              target.await(destination::open);
            }
            source.keySet().removeIf(_ -> gen.oneIn(5));
            source.replaceAll((id, old) ->
                gen.oneIn(3) ? keyspace(id, gen.oneIn(30) ? LARGE : gen.bytes(2)) : old);
            for (int i = gen.oneIn(6) ? gen.between(63, 66) : 2; i > 0; i--) {
              created++;
              source.put(created, keyspace(created, Bytes.EMPTY));
            }
            var catalog =
                new ClusterCatalog(
                    1, step, 1, List.copyOf(source.values()), SourceIdentity.UNKNOWN);
            cases.cover(
                "three calls for a catalog",
                target.<Boolean>await(reply -> destination.catalog(catalog, reply)) > 2);
            assertThat(target.keyspaces).containsAllEntriesOf(source);
            assertThat(target.shards.keySet()).containsAll(catalog.shardIds());
            if (reopens) {
              assertThat(target.shards).hasSameSizeAs(source);
            }
          }
        });
  }

  private static ClusterCatalog.Keyspace keyspace(int id, Bytes settings) {
    return new ClusterCatalog.Keyspace(
        id,
        "k" + id,
        false,
        settings,
        List.of(new ClusterCatalog.Shard(id, Bytes.EMPTY, Bytes.EMPTY)));
  }

  @ParameterizedTest
  @CsvSource({
    // restore, call, error, seconds until the failure
    "true, OPEN, TIMEOUT, 60",
    "true, COMMIT, STOPPED, 60",
    "true, COMMIT, TOO_MANY_REQUESTS, 60",
    "true, COMMIT, COPY_OUTDATED, 0",
    "false, COMMIT, TIMEOUT, 15",
    "false, COMMIT, STOPPED, 0",
    "false, OPEN, TIMEOUT, 0",
  })
  void a_call_is_repeated_for_a_limited_time_and_never_for_a_deposed_standby_job(
      boolean restore, ClusterCall call, ErrorCode code, int seconds) {
    var simulation = new Simulation(1);
    var destination =
        new ClusterDestination(
            simulation.env("job"),
            (_, _, reply) -> reply.failed(new ConcordException(code)),
            restore ? PLAN : null);
    var errors = new ArrayList<ErrorCode>();
    var reply = Completion.<Boolean>of(_ -> {}, error -> errors.add(error.code()));
    if (call == ClusterCall.OPEN) {
      destination.open(reply.after(_ -> {}));
    } else {
      destination.commit(ShardPositions.NONE, reply);
    }
    assertThat(simulation.runUntil(() -> !errors.isEmpty(), Duration.ofMinutes(2))).isTrue();
    assertThat(errors).containsExactly(code);
    assertThat(Duration.ofNanos(simulation.nanos()).toSeconds()).isEqualTo(seconds);
  }
}
