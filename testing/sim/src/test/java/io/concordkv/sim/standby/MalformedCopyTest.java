package io.concordkv.sim.standby;

import static io.concordkv.sim.standby.TwoSites.node;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.JournalSource;
import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Result;
import io.concordkv.node.api.Answer;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.EnvelopeCodec;
import io.concordkv.node.command.TransactionCodec;
import io.concordkv.node.copy.ClusterDestination;
import io.concordkv.node.copy.ClusterLink;
import io.concordkv.node.copy.ClusterSource;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.testkit.Repetitions;
import io.concordkv.txn.Priority;
import io.concordkv.txn.TransactionId;
import io.concordkv.txn.TransactionRank;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Restores whose items do not fit together. The end of a member fails the simulation.
class MalformedCopyTest {
  private static final int VERSIONS = 1;
  private static final int LEASES = 3;
  private static final int STATE = 6;
  private static final Operation.Put LEASED =
      new Operation.Put(Bytes.of("k"), Bytes.of("v".repeat(32)), 7, false, false, false);
  private static final TransactionId ID = new TransactionId(9, 1, 1);
  private static final Command PREPARE =
      new Command.Prepare(
          ID,
          new TransactionRank(Priority.NORMAL, 1, 1, 1),
          new Operation.GuardedCommit(List.of(), List.of(LEASED), List.of()));

  private final TwoSites sites = new TwoSites(4096);
  private final SimSite site = sites.east;
  private final ClusterLink link =
      (call, request, reply) -> node(site).journals().send(call, request, reply);
  private final ClusterSource source = new ClusterSource(link, "test", Duration.ofSeconds(30));
  private final Bytes rows;
  private Runnable amidBase = () -> {};

  MalformedCopyTest() {
    write(new Mutation.GrantLease(7, 600));
    write(LEASED);
    write(LEASED);
    sites.<Boolean>call(reply -> source.retain(ShardPositions.NONE, reply));
    rows =
        sites
            .<JournalSource.BasePart>call(reply -> source.base(1, Bytes.EMPTY, reply))
            .piece()
            .rows();
  }

  private void write(Mutation change) {
    sites.<Answer<Result>>ask(reply -> node(site).defaultShard().write(change, reply));
  }

  private ShardStateMachine state() {
    return node(site).defaultShard().stateMachine();
  }

  private Bytes without(int table) {
    var in = new ByteReader(rows);
    var out = new ByteWriter().varint(in.varint());
    while (in.remaining() > 0) {
      var key = in.bytes();
      var value = in.bytes();
      if (key.at(0) != table) {
        out.bytes(key).bytes(value);
      }
    }
    return out.finish();
  }

  private ClusterDestination staged(Bytes base, List<Bytes> commands) {
    sites.put(site, "default", "present");
    var items = new ArrayList<JournalItem>();
    items.add(new JournalItem.BasePiece(1, 0, List.of(), base));
    // Enough pieces for a restart before the last one.
    for (int i = 1; i < 8; i++) {
      items.add(
          new JournalItem.BasePiece(
              1,
              i,
              List.of(Bytes.wrap(new byte[base.length()])),
              new ByteWriter().varint(1).finish()));
    }
    items.add(new JournalItem.BaseEnd(1, 0, 3, items.size(), ShardPositions.NONE));
    for (var command : commands) {
      items.add(
          new JournalItem.Change(
              items.getLast().position() + 1,
              0,
              3,
              ShardPositions.NONE,
              false,
              List.of(),
              List.of(),
              command));
    }
    var destination =
        new ClusterDestination(
            sites.west.envs().getFirst(),
            link,
            new RestoreDestination.Plan("plan", RestoreDestination.Scope.REPLACE, false, 0)
                .withShortTrial());
    var catalog = sites.call(source::catalog);
    sites.call(destination::open);
    sites.<Boolean>call(reply -> destination.catalog(catalog, reply));
    sites.<Boolean>call(reply -> destination.append(1, items.subList(0, 4), reply));
    amidBase.run();
    sites.<Boolean>call(reply -> destination.append(1, items.subList(4, items.size()), reply));
    var cut = new ShardPositions(new TreeMap<>(Map.of(1L, items.getLast().position())));
    sites.<Boolean>call(reply -> destination.commit(cut, reply));
    return destination;
  }

  /// Restores, uses the result, and restarts. Returns the first error, or an empty text if there is
  /// none.
  private String restore(Bytes base, List<Bytes> commands) {
    var error = "";
    try {
      var destination = staged(base, commands);
      sites.<Boolean>call(
          reply -> destination.promote(List.of(TransactionCodec.encodeId(ID)), reply));
      sites.keys(site, "default");
      write(new Mutation.Compact(sites.put(site, "default", "new")));
    } catch (ConcordException refused) {
      error = String.valueOf(refused.getMessage());
    }
    sites.pass(1);
    restart();
    return error;
  }

  private void assertNothingIsReplaced() {
    assertThat(state().notices().alarms()).isEmpty();
    assertThat(TwoSites.names(site)).containsExactly("default");
    sites.put(site, "default", "writable");
    assertThat(sites.keys(site, "default")).contains("present");
  }

  private void restart() {
    long index = state().applied().last().index();
    node(site).hosted().forEach(each -> each.stateMachine().flushAlone());
    sites.until(() -> state().durableIndex() >= index);
    site.stop();
    site.start();
    sites.pass(3);
    assertThat(state().applied().last().index()).isGreaterThan(index);
  }

  @Test
  void the_unchanged_items_are_restored() {
    assertThat(restore(rows, List.of(EnvelopeCodec.encodeBare(PREPARE)))).isEmpty();
    assertThat(sites.keys(site, "default")).containsExactly("k", "new");
  }

  @ParameterizedTest
  @ValueSource(ints = {VERSIONS, LEASES, STATE})
  void a_base_that_lacks_a_table_fails_the_restore(int table) {
    assertThat(restore(without(table), List.of())).contains("differs from its source");
    assertNothingIsReplaced();
  }

  /// The first figure is too small for the lease, the second one for its key.
  @ParameterizedTest
  @ValueSource(ints = {1, 300})
  void a_base_gets_no_more_memory_than_it_states(int statedBytes) {
    write(new Mutation.RevokeLease(7));
    assertThat(restore(stating(statedBytes), List.of())).contains("differs from its source");
    assertNothingIsReplaced();
  }

  @Test
  void a_restart_amid_a_base_does_not_forget_its_excess() {
    write(new Mutation.RevokeLease(7));
    amidBase = this::restart;
    assertThat(restore(stating(1), List.of())).contains("differs from its source");
    assertNothingIsReplaced();
  }

  private Bytes stating(long memoryBytes) {
    var in = new ByteReader(rows);
    var _ = in.varint();
    return new ByteWriter().varint(memoryBytes).raw(in.rest()).finish();
  }

  @Test
  void a_member_restarts_amid_such_a_base() {
    amidBase = this::restart;
    assertThat(restore(without(LEASES), List.of())).contains("differs from its source");
    assertNothingIsReplaced();
  }

  @Test
  void a_record_that_reaches_another_revision_fails_the_restore() {
    assertThat(restore(rows, List.of(EnvelopeCodec.encodeBare(new Command.Change(LEASED)))))
        .contains("differs from its source");
    assertNothingIsReplaced();
  }

  @Test
  void an_intent_that_has_lost_its_lease_fails_the_restore() {
    var put = new Operation.Put(Bytes.of("k"), Bytes.EMPTY, 8, false, false, false);
    var commands =
        Stream.<Command>of(
            new Command.Change(new Mutation.GrantLease(8, 600)),
            new Command.Prepare(
                ID,
                new TransactionRank(Priority.NORMAL, 1, 1, 1),
                new Operation.GuardedCommit(List.of(), List.of(put), List.of())),
            new Command.Change(new Mutation.RevokeLease(8)));
    assertThat(restore(rows, commands.map(EnvelopeCodec::encodeBare).toList()))
        .contains("differs from its source");
    assertNothingIsReplaced();
  }

  @Test
  @Tag("long")
  void no_changed_byte_ends_a_member() {
    var cases = new ArrayList<Executable>();
    changed(rows)
        .forEach(base -> cases.add(() -> new MalformedCopyTest().restore(base, List.of())));
    Stream.of(
            PREPARE,
            new Command.Change(LEASED),
            new Command.Change(new Mutation.GrantLease(8, 600)),
            new Command.Change(new Mutation.Compact(2)))
        .flatMap(command -> changed(EnvelopeCodec.encodeBare(command)))
        .forEach(record ->
            cases.add(() -> new MalformedCopyTest().restore(rows, List.of(record, record))));
    Assertions.assertAll(Repetitions.sample(3, cases));
  }

  private static Stream<Bytes> changed(Bytes good) {
    return IntStream.range(0, 2 * good.length())
        .mapToObj(i -> {
          var bytes = good.toArray();
          bytes[i / 2] ^= (byte) (i % 2 == 0 ? 3 : 0x80);
          return Bytes.wrap(bytes);
        });
  }
}
