package io.concordkv.node.intent;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.auth.PasswordHash;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.Alarm;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.EnvelopeCodec;
import io.concordkv.node.shard.OmittedData;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.testkit.Simulation;
import io.concordkv.txn.Priority;
import io.concordkv.txn.StepResult;
import io.concordkv.txn.TransactionId;
import io.concordkv.txn.TransactionRank;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Each rule for the steps of transactions, and for other changes while keys are locked.
final class StoredTransactionsTest {
  private static final TransactionId ONE = new TransactionId(9, 4, 1);
  private static final TransactionId TWO = new TransactionId(9, 4, 2);
  private static final Bytes KEY = Bytes.of("0123456789abcdef");
  private static final Bytes OTHER_KEY = Bytes.of("0123456789abcdeg");

  private final Simulation simulation = new Simulation(1).withoutFaultSites();
  private final TestShard shard = new TestShard(simulation, "a");

  private static Operation.Put put(String key, String value) {
    return put(key, value, 0);
  }

  private static Operation.Put put(String key, String value, long lease) {
    return new Operation.Put(Bytes.of(key), Bytes.of(value), lease, false, false, false);
  }

  private static Compare missing(String key) {
    return new Compare(
        Span.of(Bytes.of(key)), Compare.Target.VERSION, Compare.Result.EQUAL, 0, Bytes.EMPTY);
  }

  private static Operation.GuardedCommit part(List<Compare> compares, Operation... writes) {
    return new Operation.GuardedCommit(compares, List.of(writes), List.of());
  }

  private StepResult prepare(TransactionId transaction, Operation.GuardedCommit part) {
    var rank = new TransactionRank(Priority.NORMAL, 1, 2, 3);
    return shard.step(new Command.Prepare(transaction, rank, part));
  }

  private static Command.Decide decide(
      TransactionId transaction, Bytes key, boolean resent, Operation.GuardedCommit part) {
    return new Command.Decide(transaction, List.of(5L, 6L), key, resent, false, part, false);
  }

  private void resolve(TransactionId transaction, boolean committed) {
    assertThat(shard.step(new Command.Resolve(transaction, committed)))
        .isEqualTo(new StepResult.Done(shard.state().store().revision()));
  }

  private static StepResult done(long revision) {
    return new StepResult.Done(revision);
  }

  private Map<Bytes, Bytes> transactionRows() {
    var rows = shard.rows();
    rows.keySet().removeIf(key -> !TransactionKeys.ALL.contains(key));
    return rows;
  }

  @Test
  void a_prepared_part_is_written_in_one_revision_when_the_transaction_commits() {
    var part = part(List.of(missing("a")), put("a", "1"), put("b", "2"));

    assertThat(prepare(ONE, part)).isEqualTo(done(1));
    assertThat(shard.keys()).isEmpty();

    resolve(ONE, true);
    assertThat(shard.keys()).containsExactly("a=1@2", "b=2@2");
    assertThat(shard.transactions().isUsed()).isFalse();
  }

  @Test
  void an_aborted_part_leaves_nothing() {
    prepare(ONE, part(List.of(), put("a", "1")));
    resolve(ONE, false);

    assertThat(shard.keys()).isEmpty();
    assertThat(shard.transactions().isUsed()).isFalse();
    assertThat(shard.change(put("a", "2"))).isNull();
  }

  @Test
  void a_step_for_another_version_of_the_shard_changes_nothing() {
    var rank = new TransactionRank(Priority.NORMAL, 1, 2, 3);
    var part = part(List.of(), put("a", "1"));
    shard.apply(
        List.of(
            TestShard.encode(1, Principal.NOBODY, new Command.Prepare(ONE, rank, part)),
            TestShard.encode(1, Principal.NOBODY, decide(TWO, KEY, true, part))));

    assertThat(shard.results).containsExactly(new StepResult.Moved(), new StepResult.Moved());
    assertThat(shard.transactions().isUsed()).isFalse();
    assertThat(shard.keys()).isEmpty();
  }

  @Test
  void a_decision_writes_its_part_and_remembers_the_participants() {
    assertThat(shard.step(decide(ONE, KEY, false, part(List.of(missing("a")), put("a", "1")))))
        .isEqualTo(done(2));

    assertThat(shard.keys()).containsExactly("a=1@2");
    assertThat(shard.transactions().participants(ONE)).containsExactly(5L, 6L);
  }

  @Test
  void a_commit_that_is_sent_again_takes_effect_once() {
    shard.step(decide(ONE, KEY, false, part(List.of(missing("a")), put("a", "1"))));

    assertThat(shard.step(decide(TWO, KEY, true, part(List.of(missing("a")), put("a", "1")))))
        .isEqualTo(new StepResult.CommittedEarlier());
    assertThat(shard.keys()).containsExactly("a=1@2");
    assertThat(shard.transactions().participants(TWO)).isNull();
  }

  @Test
  void a_failure_is_final_only_for_a_commit_that_was_sent_again() {
    shard.change(put("a", "0"));
    var part = part(List.of(missing("b"), missing("a")), put("c", "1"));

    assertThat(shard.step(decide(ONE, KEY, false, part))).isEqualTo(new StepResult.Failed(1));
    assertThat(shard.step(decide(ONE, OTHER_KEY, true, part))).isEqualTo(new StepResult.Failed(1));

    shard.change(new Operation.DeleteRange(Span.of(Bytes.of("a")), false));
    assertThat(shard.step(decide(TWO, OTHER_KEY, true, part))).isEqualTo(new StepResult.Failed(-1));
    assertThat(shard.step(decide(TWO, KEY, true, part))).isEqualTo(done(4));
  }

  @Test
  void an_aborted_decision_stores_the_failure() {
    var part = part(List.of(), put("a", "1"));
    var abort = new Command.Decide(ONE, List.of(5L), KEY, true, true, part, false);

    assertThat(shard.step(abort)).isEqualTo(new StepResult.Failed(-1));
    assertThat(shard.step(decide(TWO, KEY, true, part))).isEqualTo(new StepResult.Failed(-1));
    assertThat(shard.keys()).isEmpty();
    assertThat(shard.transactions().records()).isEmpty();
  }

  @Test
  void an_intent_excludes_other_transactions_from_its_keys() {
    prepare(ONE, part(List.of(missing("read")), put("written", "1")));
    var locked = new StepResult.Locked(ONE);

    assertThat(prepare(TWO, part(List.of(), put("written", "2")))).isEqualTo(locked);
    assertThat(prepare(TWO, part(List.of(missing("written"))))).isEqualTo(locked);
    assertThat(prepare(TWO, part(List.of(), put("read", "2")))).isEqualTo(locked);
    assertThat(shard.step(decide(TWO, KEY, true, part(List.of(), put("read", "2")))))
        .isEqualTo(locked);
    assertThat(prepare(TWO, part(List.of(missing("read")), put("other", "2")))).isEqualTo(done(1));
  }

  @Test
  void a_transaction_releases_only_its_own_locks_and_only_once() {
    prepare(ONE, part(List.of(missing("read")), put("one", "1")));
    prepare(TWO, part(List.of(missing("read")), put("two", "1")));
    resolve(ONE, true);
    resolve(ONE, true);
    assertThat(shard.change(put("one", "2"))).isNull();
    assertThat(shard.change(put("read", "2"))).isEqualTo(ErrorCode.LOCK_TIMEOUT);
    assertThat(shard.change(put("two", "2"))).isEqualTo(ErrorCode.LOCK_TIMEOUT);
    resolve(TWO, false);
    assertThat(shard.change(put("read", "2"))).isNull();
    assertThat(shard.change(put("two", "2"))).isNull();
  }

  @Test
  void a_part_writes_a_key_once() {
    var all = new Operation.DeleteRange(Span.prefix(Bytes.of("a")), false);
    var twice = new StepResult.Refused(ErrorCode.DUPLICATE_KEY);

    assertThat(prepare(ONE, part(List.of(), put("a", "1"), put("a", "2")))).isEqualTo(twice);
    assertThat(prepare(ONE, part(List.of(), all, put("a", "2")))).isEqualTo(twice);
    assertThat(prepare(ONE, part(List.of(), all, all))).isEqualTo(done(1));
  }

  @Test
  void a_missing_lease_or_key_refuses_a_part() {
    var keep = new Operation.Put(Bytes.of("a"), Bytes.EMPTY, 0, false, true, false);

    assertThat(prepare(ONE, part(List.of(), put("a", "1", 7))))
        .isEqualTo(new StepResult.Refused(ErrorCode.LEASE_NOT_FOUND));
    assertThat(prepare(ONE, part(List.of(), keep)))
        .isEqualTo(new StepResult.Refused(ErrorCode.KEY_NOT_FOUND));
    assertThat(shard.transactions().isUsed()).isFalse();
  }

  @Test
  void a_change_that_an_intent_excludes_is_refused_and_changes_nothing() {
    shard.change(new Mutation.GrantLease(7, 60));
    shard.change(new Mutation.GrantLease(8, 60));
    shard.change(put("leased", "0", 8));
    prepare(ONE, part(List.of(missing("read")), put("written", "1", 7), put("leased", "1")));
    var before = transactionRows();

    var range = new Operation.DeleteRange(new Span(Bytes.of("r"), Bytes.of("s")), false);
    var read = new Operation.Range(RangeQuery.of(Span.of(Bytes.of("written"))));
    for (var change :
        List.of(
            put("read", "2"),
            put("written", "2"),
            range,
            new Mutation.RevokeLease(7),
            new Mutation.RevokeLease(8),
            new Operation.GuardedCommit(List.of(missing("written")), List.of(), List.of()),
            new Operation.GuardedCommit(List.of(), List.of(read), List.of()),
            new Operation.GuardedCommit(List.of(), List.of(), List.of(put("read", "2"))))) {
      assertThat(shard.change(change)).as("%s", change).isEqualTo(ErrorCode.LOCK_TIMEOUT);
    }
    assertThat(transactionRows()).isEqualTo(before);
    assertThat(shard.keys()).containsExactly("leased=0@2");

    assertThat(shard.change(put("other", "2"))).isNull();
    assertThat(shard.change(new Mutation.GrantLease(9, 60))).isNull();
    assertThat(shard.change(new Mutation.Compact(2))).isNull();
    resolve(ONE, true);
    assertThat(shard.keys()).containsExactly("leased=1@4", "other=2@3", "written=1@4");
    assertThat(shard.change(new Mutation.RevokeLease(7))).isNull();
    assertThat(shard.keys()).containsExactly("leased=1@4", "other=2@3");
  }

  @Test
  void a_committed_part_is_written_though_an_alarm_forbids_new_writes() {
    prepare(ONE, part(List.of(), put("a", "1")));
    shard.settle(new Command.SetAlarm(true, new Alarm(1, Alarm.NO_SPACE)));

    assertThat(prepare(TWO, part(List.of(), put("b", "1"))))
        .isEqualTo(new StepResult.Refused(ErrorCode.NO_SPACE));
    resolve(ONE, true);
    assertThat(shard.keys()).containsExactly("a=1@2");
  }

  @Test
  void a_range_is_unchanged_if_its_count_and_its_newest_revision_are() {
    shard.change(put("a", "1"));
    shard.change(put("b", "1"));
    var range = new Span(Bytes.of("a"), Bytes.of("c"));
    var same =
        List.of(
            new Compare(range, Compare.Target.COUNT, Compare.Result.EQUAL, 2, Bytes.EMPTY),
            new Compare(range, Compare.Target.MOD, Compare.Result.LESS, 4, Bytes.EMPTY));

    assertThat(prepare(ONE, part(same))).isEqualTo(done(3));
    resolve(ONE, false);
    shard.change(new Operation.DeleteRange(Span.of(Bytes.of("a")), false));
    assertThat(prepare(ONE, part(same))).isEqualTo(new StepResult.Failed(0));
    shard.change(put("a", "1"));
    assertThat(prepare(ONE, part(same))).isEqualTo(new StepResult.Failed(1));
  }

  @Test
  void forgotten_records_and_keys_are_gone() {
    var part = part(List.of(), put("a", "1"));
    shard.step(decide(ONE, KEY, false, part));
    long first = shard.index();
    shard.step(decide(TWO, OTHER_KEY, false, part));

    shard.step(new Command.Forget(List.of(ONE), first));
    assertThat(shard.transactions().records()).containsExactly(TWO);
    assertThat(shard.step(decide(ONE, OTHER_KEY, true, part)))
        .isEqualTo(new StepResult.CommittedEarlier());

    shard.step(new Command.Forget(List.of(TWO), shard.index()));
    assertThat(shard.transactions().isUsed()).isFalse();
    assertThat(shard.rows().keySet()).noneMatch(TransactionKeys.ALL::contains);
  }

  @Test
  void oversized_parts_are_refused() {
    var writes = new ArrayList<Operation>();
    for (int i = 0; i <= TransactionLimits.MAX_OPERATIONS; i++) {
      writes.add(put("k" + i, ""));
    }

    assertThat(prepare(ONE, new Operation.GuardedCommit(List.of(), writes, List.of())))
        .isEqualTo(new StepResult.Refused(ErrorCode.TRANSACTION_TOO_LARGE));
    for (int i = 0; i <= TransactionLimits.MAX_RANGE_KEYS / 1000; i++) {
      var puts = new ArrayList<Operation>();
      for (int j = 0; j < 1000; j++) {
        puts.add(put("k%d/%d".formatted(i, j), ""));
      }
      shard.change(new Operation.GuardedCommit(List.of(), puts, List.of()));
    }
    var all = new Operation.DeleteRange(Span.prefix(Bytes.of("k")), false);
    assertThat(prepare(ONE, part(List.of(), all)))
        .isEqualTo(new StepResult.Refused(ErrorCode.TRANSACTION_RANGE_TOO_LARGE));
  }

  @Test
  void a_restored_cluster_has_no_locks() {
    prepare(ONE, part(List.of(), put("a", "1")));
    shard.step(decide(TWO, KEY, false, part(List.of(), put("b", "1"))));

    assertThat(OmittedData.read(shard.state().engine()).transactions())
        .containsExactly("9.4.1 (keys a)");
    assertThat(OmittedData.of(shard.state()).warnings())
        .singleElement()
        .asString()
        .contains("acknowledged", "9.4.1 (keys a)");

    shard.refound();

    assertThat(shard.rows().keySet()).noneMatch(TransactionKeys.ALL::contains);
  }

  @Test
  void a_part_needs_the_permissions_of_its_user() {
    shard.settle(new Command.Auth(new AuthChange.AddUser("root", PasswordHash.NONE, true)));
    shard.settle(new Command.Auth(new AuthChange.AddUser("ann", PasswordHash.NONE, true)));
    shard.settle(new Command.Auth(new AuthChange.GrantRole("root", "root")));
    shard.settle(new Command.Auth(new AuthChange.Enable()));
    long revision = shard.state().auth().revision();
    var part = part(List.of(), put("a", "1"));
    var prepare = new Command.Prepare(ONE, new TransactionRank(Priority.NORMAL, 1, 2, 3), part);

    for (var step : List.<Command.TransactionStep>of(prepare, decide(TWO, KEY, false, part))) {
      assertThat(shard.step(step, new Principal("ann", revision)))
          .isEqualTo(new StepResult.Refused(ErrorCode.PERMISSION_DENIED));
    }
    assertThat(shard.step(prepare, new Principal("root", revision))).isEqualTo(done(1));
  }

  @Test
  void readers_and_the_leader_see_an_intent_until_its_end_and_are_told_of_that_once() {
    var state = shard.transactions();
    var told = new ArrayList<String>();
    var part = part(List.of(), put("a", "1"));
    var read = RangeQuery.of(Span.of(Bytes.of("a")));
    prepare(ONE, part);
    state.observeReleases(() -> told.add("observer"));
    state.onNextRelease(() -> told.add("task"));
    prepare(TWO, part(List.of(), put("b", "1")));

    assertThat(state.reader(read)).isEqualTo(ONE);
    assertThat(state.holder(put("a", "2"))).isEqualTo(ONE);
    assertThat(state.holder(_ -> false, part)).isEqualTo(ONE);
    assertThat(state.hasIntent(ONE)).isTrue();
    assertThat(state.rank(ONE)).isNotNull();
    assertThat(state.isDrained()).isFalse();
    assertThat(List.of(state.appliedTerm(), state.appliedIndex())).containsExactly(1L, 2L);
    assertThat(told).isEmpty();

    resolve(ONE, true);
    resolve(TWO, false);
    assertThat(state.reader(read)).isNull();
    assertThat(state.hasIntent(ONE)).isFalse();
    assertThat(state.hasIntents()).isFalse();
    assertThat(state.isDrained()).isTrue();
    assertThat(told).containsExactly("observer", "task", "observer");
  }

  @Test
  void a_lease_can_end_after_the_last_intent_that_uses_it() {
    shard.change(new Mutation.GrantLease(7, 60));
    prepare(ONE, part(List.of(), put("a", "1", 7)));
    prepare(TWO, part(List.of(), put("b", "1", 7)));
    resolve(ONE, false);
    assertThat(shard.change(new Mutation.RevokeLease(7))).isEqualTo(ErrorCode.LOCK_TIMEOUT);
    resolve(TWO, false);
    assertThat(shard.change(new Mutation.RevokeLease(7))).isNull();
  }

  /// The first request was delayed, and a million other commits have followed the resent one.
  @Test
  void no_traffic_displaces_the_outcome_of_a_resent_commit() {
    var write = part(List.of(), put("a", "1"));
    var conflict = part(List.of(missing("a")), put("a", "2"));
    shard.step(new Command.Decide(ONE, List.of(), KEY, true, false, write, true));
    shard.step(new Command.Decide(TWO, List.of(), OTHER_KEY, true, false, conflict, true));
    var outcomes = shard.transactions().outcomes();
    for (long i = 0; i <= CommitOutcomes.MAX_KEYS; i++) {
      var key = new ByteWriter(16).u64(i * 0x9E3779B97F4A7C15L).u64(i).finish();
      outcomes.add(key, false, 100 + i, true, null, new WriteBatch());
    }
    shard.change(new Operation.DeleteRange(Span.of(Bytes.of("a")), false));

    assertThat(shard.step(decide(ONE, KEY, false, write)))
        .isEqualTo(new StepResult.CommittedEarlier());
    assertThat(shard.step(decide(TWO, OTHER_KEY, false, conflict)))
        .isEqualTo(new StepResult.Failed(-1));
    assertThat(shard.keys()).isEmpty();
  }

  @Test
  void the_outcomes_of_resent_commits_stay_apart_in_copies_and_expire_like_the_others() {
    shard.step(new Command.Decide(ONE, List.of(), KEY, true, false, part(List.of()), true));
    var replica = new TestShard(simulation, "b");
    replica.restore(shard);
    var half = new TestShard(simulation, "c");
    transactionRows()
        .forEach((key, value) -> half.transactions().inherit(key, value, 1, new WriteBatch()));

    for (var each : List.of(shard, replica, half)) {
      assertThat(each.transactions().outcomes().ofResends.find(KEY)).isTrue();
      each.step(new Command.Forget(List.of(), 1));
      assertThat(each.transactions().hasOutcomes()).isFalse();
    }
    assertThat(transactionRows()).isEmpty();
  }

  @Test
  void the_new_shard_of_a_split_knows_the_outcomes_of_the_old_one() {
    var nothing = part(List.of());
    assertThat(shard.transactions().hasOutcomes()).isFalse();
    shard.step(decide(ONE, KEY, false, nothing));
    shard.step(new Command.Decide(TWO, List.of(5L), OTHER_KEY, true, true, nothing, false));
    assertThat(shard.transactions().isDrained()).as("a record waits for participants").isFalse();

    var half = new TestShard(simulation, "b").transactions();
    transactionRows().entrySet().stream()
        .filter(row -> TransactionKeys.OUTCOMES.contains(row.getKey()))
        .forEach(row -> half.inherit(row.getKey(), row.getValue(), 1, new WriteBatch()));

    assertThat(half.hasOutcomes()).isTrue();
    assertThat(half.outcome(KEY)).isTrue();
    assertThat(half.outcome(OTHER_KEY)).isFalse();
  }

  @Test
  void records_and_their_copies_can_be_removed_while_the_fence_stays() {
    var state = shard.transactions();
    shard.step(decide(ONE, KEY, false, part(List.of())));
    shard.step(KeptRecords.entry(TWO));
    shard.step(KeptRecords.entry(KeptRecords.fence(12)));
    assertThat(state.copies()).containsExactly(TWO);

    state.removeRecords(new WriteBatch());

    assertThat(state.records()).isEmpty();
    assertThat(state.copies()).isEmpty();
    assertThat(state.fence()).isEqualTo(12);
  }

  @Test
  void a_replay_repeats_neither_an_intent_nor_the_writes_of_an_aborted_decision() {
    var part = part(List.of(), put("a", "1"));
    var prepare = new Command.Prepare(ONE, new TransactionRank(Priority.NORMAL, 1, 2, 3), part);
    assertThat(replayed(prepare)).isNull();
    shard.step(prepare);
    assertThat(replayed(prepare)).isEqualTo(done(1));
    assertThat(replayed(decide(TWO, KEY, false, part))).isNull();
    assertThat(replayed(new Command.Decide(TWO, List.of(5L), KEY, true, true, part, false)))
        .isEqualTo(new StepResult.Failed(-1));
  }

  /// The result that is certain before the step is applied, or null if the step runs.
  private @Nullable StepResult replayed(Command step) {
    var envelope = EnvelopeCodec.decode(TestShard.encode(0, Principal.NOBODY, step));
    return shard.transactions().planReplay(envelope).result();
  }

  @Test
  void beyond_the_size_limit_of_intents_a_part_is_refused_and_locks_nothing() {
    var value = "v".repeat(1 << 20);
    int fitting = (int) (TransactionLimits.MAX_INTENT_BYTES >> 20) - 1;
    for (int i = 0; i < fitting; i++) {
      assertThat(prepare(new TransactionId(9, 5, i), part(List.of(), put("k" + i, value))))
          .isEqualTo(done(1));
    }
    assertThat(prepare(ONE, part(List.of(), put("a", value))))
        .isEqualTo(new StepResult.Refused(ErrorCode.TOO_MANY_INTENTS));
    assertThat(shard.transactions().hasIntent(ONE)).isFalse();
    assertThat(shard.change(put("a", "free"))).isNull();

    resolve(new TransactionId(9, 5, 0), false);
    assertThat(prepare(TWO, part(List.of(), put("a", value)))).isEqualTo(done(2));
  }

  @Test
  void an_intent_excludes_a_write_in_either_branch_of_a_nested_commit() {
    prepare(ONE, part(List.of(missing("a")), put("b", "1")));
    var write = List.<Operation>of(put("a", "2"));

    assertThat(
            shard.change(part(List.of(), new Operation.GuardedCommit(List.of(), write, List.of()))))
        .isEqualTo(ErrorCode.LOCK_TIMEOUT);
    assertThat(
            shard.change(part(List.of(), new Operation.GuardedCommit(List.of(), List.of(), write))))
        .isEqualTo(ErrorCode.LOCK_TIMEOUT);
    assertThat(shard.change(part(List.of(), part(List.of(), put("c", "3"))))).isNull();
    assertThat(shard.keys()).containsExactly("c=3@2");
  }
}
