package io.concordkv.node.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.backup.journal.HistoryIds;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.backup.schedule.BackupSchedule;
import io.concordkv.backup.schedule.TargetState;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Addition;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.ImportedVersion;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.PurgeStep;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.lease.StoredLease;
import io.concordkv.mvcc.store.PartialCopy;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.auth.AuthCopy;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.storage.engine.lsm.compaction.ReclaimPlan;
import io.concordkv.testkit.DecoderFuzzer;
import io.concordkv.txn.Priority;
import io.concordkv.txn.TransactionId;
import io.concordkv.txn.TransactionRank;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class EnvelopeCodecTest {
  private static final Span KEYS = new Span(Bytes.of("a"), Bytes.of("b"));

  static List<Command> commands() {
    var put = new Operation.Put(Bytes.of("k"), Bytes.of("v"), -7, true, false, true);
    var delete = new Operation.DeleteRange(KEYS, true);
    var range =
        new Operation.Range(
            new RangeQuery(
                KEYS,
                -1,
                1L << 40,
                RangeQuery.SortOrder.DESCEND,
                RangeQuery.SortTarget.VALUE,
                true,
                false,
                1,
                2,
                3,
                Long.MAX_VALUE,
                0));
    var compare = new Compare(KEYS, Compare.Target.LEASE, Compare.Result.ANY, -3, Bytes.of("x"));
    var inner = new Operation.GuardedCommit(List.of(), List.of(range), List.of());
    var commit =
        new Operation.GuardedCommit(List.of(compare), List.of(put, inner), List.of(delete));
    var transaction = new TransactionId(-2, 1L << 40, 7);
    var rank = new TransactionRank(Priority.SYSTEM, -5, -6, 7);
    var part = new Operation.GuardedCommit(List.of(compare), List.of(put, delete), List.of());
    return List.of(
        new Command.Prepare(transaction, rank, part),
        new Command.Decide(
            transaction, List.of(3L, -4L), Bytes.of("0123456789abcdef"), true, false, part, false),
        new Command.Decide(transaction, List.of(), Bytes.EMPTY, false, true, part, false),
        new Command.Decide(transaction, List.of(), Bytes.EMPTY, true, true, part, true),
        new Command.Resolve(transaction, true),
        new Command.Forget(List.of(transaction), 1L << 41),
        new Command.Change(put),
        new Command.Change(delete),
        new Command.Change(commit),
        new Command.Change(new Mutation.Compact(-1)),
        new Command.Change(new Mutation.GrantLease(5, 60)),
        new Command.Change(new Mutation.RevokeLease(Long.MIN_VALUE)),
        new Command.SetFlushPoint(),
        new Command.Reclaim(new ReclaimPlan(List.of(1L << 32), List.of(7L, 1L << 62))),
        new Command.Purge(new PurgeStep(1L << 40, 5, 6, PurgeStep.MAX_ROWS)),
        new Command.SetAlarm(true, new Alarm(-9, Alarm.CORRUPT)),
        new Command.SetAlarm(false, new Alarm(0, 9)),
        new Command.SetDowngrade("3.6.0"),
        new ScheduleChange.Put(BackupSchedule.usual("nightly", 5)),
        new ScheduleChange.Remove("nightly"),
        new ScheduleChange.Report(
            "", TargetState.ofSingle("/backups", true, new TargetState.Listed("id", 1, 2, 3), 4)),
        new EnableShardGrowth(),
        new ShadowCommand.Update(-1, 2, 3, ShadowMode.FOLLOWING, true, 4, Bytes.of("report")),
        new ShadowCommand.Clear(1),
        new ShadowCommand.Load(
            1,
            List.of(
                new ImportedVersion(
                    new KeyValue(Bytes.of("k"), 2, 3, 4, -5, Bytes.of("v")), 6, false)),
            7,
            3),
        new ShadowCommand.Replay(1, 2, List.of(new Mutation.Compact(2)), List.of(-1)),
        new ShadowCommand.SetLeases(1, List.of(new StoredLease(-2, 3)), List.of(4L)),
        new ShadowCommand.SetUsers(1, AuthCopy.NONE),
        new FinalizeUpgrade(ClusterFeature.FINALIZATION),
        new RevisionAges(1, 2, List.of(new RevisionAges.Age(3, 4000), new RevisionAges.Age(5, 0))),
        new SplitCommand.Advance(7, SplitCommand.Phase.FROZEN),
        new SplitCommand.Fill(
            3,
            List.of(new PartialCopy.Row(Bytes.of("k"), Bytes.of("v"), true)),
            PartialCopy.Position.START),
        new Command.Auth(new AuthChange.RevokeAllIn("orders")),
        new Command.Auth(new AuthChange.Login("ann", Bytes.of("hash"), 300_000)),
        new Command.Auth(new AuthChange.Enroll("ci/job", List.of("app"), 7)),
        new Command.Auth(new AuthChange.DeleteExternal("ci/job", 8)),
        new Command.UpdateShardMap(
            ShardMap.EMPTY.create("a", KeyspaceSettings.DEFAULT, List.of(7L))),
        new Command.CheckpointLeases(
            List.of(new Command.LeaseTime(-5, 300), new Command.LeaseTime(6, 0))),
        new Command.Publish(9, "näme", List.of("http://a:1", "http://b:1"), -5),
        new Command.Found(List.of(new Command.Founder(-9, List.of("http://a:2")))),
        new Command.AddMember(1, List.of("http://a:2", "http://b:2"), MemberType.WITNESS),
        new Command.RemoveMember(-1),
        new HistoryChange.Assign(new HistoryIds(-1, 2, 3, true)),
        new HistoryChange.Adopt(new HistoryIds(1, -2, -3, false)),
        new Command.ReleaseMembers(List.of(-1L, 7L)),
        new Command.PromoteMember(2),
        new Command.UpdateMember(3, List.of()),
        new Command.ReplaceMembers(
            List.of(
                new Command.Succession(-3, 4, List.of("http://a:2", "http://b:2")),
                new Command.Succession(5, 6, List.of()))),
        new Command.Recover(List.of(4L), "root"));
  }

  private static CommandEnvelope envelope(Command command) {
    return new CommandEnvelope(
        1, 2, new RequestId(3, 4, 5), "alice", 6, 7, 8, 9, 10, command, null, null);
  }

  @ParameterizedTest
  @MethodSource("commands")
  void every_command_comes_back_as_it_was(Command command) {
    var encoded = EnvelopeCodec.encode(envelope(command));

    assertThat(EnvelopeCodec.decode(encoded)).isEqualTo(envelope(command));
    assertThat(EnvelopeCodec.request(encoded)).isEqualTo(new RequestId(3, 4, 5));
    assertThat(EnvelopeCodec.aboutMembers(encoded))
        .isEqualTo(command instanceof Command.Membership || command instanceof FinalizeUpgrade);
  }

  @Test
  void a_step_with_an_add_keeps_its_needs() {
    var add = new Addition(Bytes.of("k"), 1, Long.MIN_VALUE, Long.MAX_VALUE);
    var part = new Operation.GuardedCommit(List.of(add.condition()), List.of(add.put()), List.of());
    var id = new TransactionId(1, 2, 3);
    for (var step :
        List.of(
            new Command.Prepare(id, new TransactionRank(Priority.LOW, 4, 5, 6), part),
            new Command.Decide(id, List.of(), Bytes.EMPTY, false, false, part, false))) {
      var envelope =
          new CommandEnvelope(
              1, 0, new RequestId(1, 2, 3), "", 0, 0, 0, 0, 0, step, ShardPositions.NONE, null);

      assertThat(EnvelopeCodec.decode(EnvelopeCodec.encode(envelope))).isEqualTo(envelope);
    }
  }

  @Test
  void only_the_lease_of_an_add_needs_format_12() {
    var add = new Addition(Bytes.of("k"), 1, Long.MIN_VALUE, Long.MAX_VALUE);
    var other = Addition.putWithLease(Bytes.of("other"), 7);
    var id = new TransactionId(1, 2, 3);
    for (var put :
        List.of(
            add.put(), Addition.putWithLease(add.key(), 7), Addition.putToExistingKey(add.key()))) {
      var part =
          new Operation.GuardedCommit(List.of(add.condition()), List.of(put, other), List.of());
      for (var step :
          List.of(
              new Command.Prepare(id, new TransactionRank(Priority.LOW, 4, 5, 6), part),
              new Command.Decide(id, List.of(), Bytes.EMPTY, false, false, part, false))) {
        assertThat(CommandKind.of(step).feature().format())
            .isEqualTo(put.equals(add.put()) ? 11 : 12);
        assertThat(CommandKind.of(step).isTransactionStep()).isTrue();
        assertThat(EnvelopeCodec.decode(EnvelopeCodec.encode(envelope(step))).command())
            .isEqualTo(step);
      }
    }
  }

  @Test
  void the_finalization_of_a_later_release_is_unknown() {
    var encoded = EnvelopeCodec.encode(envelope(new FinalizeUpgrade(ClusterFeature.NEWEST)));
    int level = ClusterFeature.NEWEST.level() + 1;
    var later = new ByteWriter().raw(encoded.slice(0, encoded.length() - 4)).u32(level).finish();

    assertThatThrownBy(() -> EnvelopeCodec.decode(later))
        .hasMessageContainingAll("feature level " + level, "newer release");
  }

  @ParameterizedTest
  @MethodSource("commands")
  void no_shortened_command_is_taken_for_a_whole_one(Command command) {
    var encoded = EnvelopeCodec.encode(envelope(command));

    for (int length = 0; length < encoded.length(); length++) {
      var cut = encoded.slice(0, length);
      assertThatThrownBy(() -> EnvelopeCodec.decode(cut)).isInstanceOf(CorruptionError.class);
    }
  }

  @ParameterizedTest
  @MethodSource("commands")
  void a_damaged_command_is_refused_or_read_as_another(Command command) {
    var encoded = EnvelopeCodec.encode(envelope(command));
    var other = EnvelopeCodec.encode(envelope(commands().getFirst()));

    DecoderFuzzer.check(2000, List.of(encoded, other), EnvelopeCodec::decode);
    DecoderFuzzer.check(200, List.of(encoded, other), EnvelopeCodec::request);
    DecoderFuzzer.check(200, List.of(encoded, other), EnvelopeCodec::aboutMembers);
  }

  @Test
  void the_format_is_frozen() {
    var put = new Operation.Put(Bytes.of("k"), Bytes.of("v"), 0, false, false, false);
    var encoded =
        EnvelopeCodec.encode(
            CommandEnvelope.of(1, new RequestId(2, 3, 4), 5, new Command.Change(put)));

    assertThat(HexFormat.of().formatHex(encoded.toArray()))
        .isEqualTo(
            "01" // version
                + "0000000000000001" // group
                + "0000000000000000" // shard epoch
                + "01" // kind: change
                + "0000000000000002" // node
                + "0000000000000003" // incarnation
                + "0000000000000004" // sequence
                + "00" // principal
                + "00" // auth revision
                + "0000000000000005" // proposed at
                + "00" // main revision
                + "00" // authority term
                + "00" // resolved revision
                + "01" // put
                + "00" // flags
                + "00" // lease
                + "016b" // key
                + "0176"); // value
  }

  @Test
  void a_command_of_a_later_release_is_refused_by_name() {
    var encoded =
        EnvelopeCodec.encode(envelope(new Command.Change(new Mutation.Compact(1)))).toArray();
    encoded[1 + 8 + 8] = 99;

    assertThatThrownBy(() -> EnvelopeCodec.decode(Bytes.wrap(encoded)))
        .isInstanceOf(ConcordException.class)
        .hasMessageContaining("kind 99")
        .hasMessageContaining("newer release");
  }

  @Test
  void a_closed_keyspace_has_a_kind_at_which_older_releases_stop() {
    for (boolean closed : List.of(false, true)) {
      var update =
          ShardMap.EMPTY.create("a", KeyspaceSettings.DEFAULT.withClosed(closed), List.of(1L));
      var encoded =
          EnvelopeCodec.encode(
              CommandEnvelope.of(1, new RequestId(1, 1, 1), 0, new Command.UpdateShardMap(update)));
      assertThat((int) encoded.at(17)).isEqualTo(closed ? 21 : 16);
      assertThat(EnvelopeCodec.shardMapUpdate(encoded)).isEqualTo(update);
    }
  }

  @Test
  void the_leader_sees_the_change_of_the_map_in_the_binding_of_a_certificate() {
    var map =
        ShardMap.EMPTY.with(ShardMap.EMPTY.create("a", KeyspaceSettings.DEFAULT, List.of(1L)));
    var update = map.bindings().bind("name", "a", "root", 1);
    var command = new Command.UpdateShardMap(update);
    var encoded = EnvelopeCodec.encode(CommandEnvelope.of(1, new RequestId(1, 1, 1), 0, command));
    assertThat(EnvelopeCodec.shardMapUpdate(encoded)).isEqualTo(update);
  }

  @Test
  void a_ranked_keyspace_has_that_kind_too() {
    var update = ShardMap.ranked(ShardMap.EMPTY.create("a", KeyspaceSettings.DEFAULT, List.of(1L)));
    var encoded =
        EnvelopeCodec.encode(
            CommandEnvelope.of(1, new RequestId(1, 1, 1), 0, new Command.UpdateShardMap(update)));
    assertThat((int) encoded.at(17)).isEqualTo(21);
  }
}
