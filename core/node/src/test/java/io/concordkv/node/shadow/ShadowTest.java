package io.concordkv.node.shadow;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Event;
import io.concordkv.mvcc.ImportedVersion;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.lease.StoredLease;
import io.concordkv.mvcc.watch.WatchAnswer;
import io.concordkv.mvcc.watch.WatchRequest;
import io.concordkv.mvcc.watch.WatchSink;
import io.concordkv.node.HostedShard;
import io.concordkv.node.TestNodes;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.ComparisonRules;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.AuthCopy;
import io.concordkv.node.auth.AuthUser;
import io.concordkv.node.auth.PasswordHash;
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.node.command.ShadowMode;
import io.concordkv.node.protocol.FrameKind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/// A keyspace of three members under the commands of a replicator.
final class ShadowTest {
  private static final long OWNER = 7;
  private static final Bytes REPORT = Bytes.of("report");
  private static final Duration SECOND = Duration.ofSeconds(1);

  private final TestNodes nodes =
      TestNodes.found(
          3,
          NodeConfig.DEFAULT.toBuilder()
              .background(
                  NodeConfig.DEFAULT.background().toBuilder()
                      .comparison(new ComparisonRules(true, SECOND, SECOND))
                      .build())
              .build());

  private HostedShard shard() {
    return nodes.leader().node().defaultShard();
  }

  private <T> T ask(Consumer<Reply<T>> question) {
    return nodes.<T>ask(reply ->
        question.accept(
            Reply.from(
                value -> reply.done(new Answer<>(shard().header(0), value)), reply::failed)));
  }

  private ShadowState status() {
    return ask(reply -> shard().shadow().status(reply));
  }

  /// As the service, which checks the encoded command.
  private ShadowState apply(ShadowCommand command) {
    var out = new ByteWriter();
    command.write(out);
    var checked = ShadowInput.decode(out.finish());
    return ask(reply -> shard().shadow().apply(checked, reply));
  }

  private void enter(ShadowMode mode) {
    var _ = apply(new ShadowCommand.Update(OWNER, status().version(), 0, mode, true, 0, REPORT));
  }

  private static void refused(ErrorCode code, Runnable call) {
    assertThatThrownBy(call::run)
        .isInstanceOfSatisfying(ConcordException.class, e -> assertThat(e.code()).isEqualTo(code));
  }

  private static KeyValue pair(String key, long created, long revision, long version, long lease) {
    return new KeyValue(Bytes.of(key), created, revision, version, lease, Bytes.of("v" + revision));
  }

  private static ShadowCommand load(int sub, KeyValue pair) {
    return new ShadowCommand.Load(OWNER, List.of(new ImportedVersion(pair, sub, false)), 0, 0);
  }

  private static ShadowCommand put(KeyValue pair) {
    var put = new Operation.Put(pair.key(), pair.value(), pair.lease(), false, false, false);
    int digest = ShadowCommand.digest(List.of(new Event(Event.Kind.PUT, pair, null)));
    return new ShadowCommand.Replay(OWNER, pair.modRevision() - 1, List.of(put), List.of(digest));
  }

  private void beginBase() {
    enter(ShadowMode.LOADING);
    var _ = apply(new ShadowCommand.Clear(OWNER));
  }

  /// Has the key `a` with the lease 5 of 2 s, at revision 20.
  private void follow() {
    beginBase();
    var _ = apply(new ShadowCommand.SetLeases(OWNER, List.of(new StoredLease(5, 2)), List.of()));
    var _ = apply(load(0, pair("a", 3, 10, 4, 9)));
    var _ = apply(load(0, pair("a", 3, 12, 5, 5)));
    var _ = apply(new ShadowCommand.Load(OWNER, List.of(), 20, 11));
    enter(ShadowMode.FOLLOWING);
  }

  private List<KeyValue> read(boolean serializable, long revision) {
    var query = RangeQuery.of(Span.prefix(Bytes.EMPTY)).at(revision);
    return nodes.<Result.Ranged>ask(reply -> shard().range(query, serializable, reply)).pairs();
  }

  @Test
  void a_base_survives_restarts_and_repeated_pieces_and_keeps_the_leases_of_old_versions() {
    beginBase();
    var _ = apply(load(0, pair("a", 3, 10, 4, 9)));
    var _ = apply(load(1, pair("b", 10, 10, 1, 0)));
    for (var name : List.of("n0", "n1", "n2")) {
      nodes.kill(name);
      var _ = nodes.start(name);
      nodes.settle();
    }
    refused(ErrorCode.SHADOW_LOADING, () -> read(true, 0));
    refused(ErrorCode.SHADOW_REFUSED, () -> enter(ShadowMode.FOLLOWING));
    refused(ErrorCode.SHADOW_REFUSED, () -> enter(ShadowMode.OPEN));
    var _ = apply(load(0, pair("a", 3, 12, 5, 0)));
    var _ = apply(load(0, pair("a", 3, 10, 4, 9)));
    var _ = apply(new ShadowCommand.Load(OWNER, List.of(), 20, 11));
    enter(ShadowMode.FOLLOWING);
    nodes.simulation.runFor(Duration.ofSeconds(10));

    assertThat(read(true, 11)).containsExactly(pair("a", 3, 10, 4, 9), pair("b", 10, 10, 1, 0));
    assertThat(read(true, 20)).containsExactly(pair("a", 3, 12, 5, 0), pair("b", 10, 10, 1, 0));
    refused(ErrorCode.COMPACTED, () -> read(true, 10));
    assertThat(shard().stateMachine().store().leases()).isEmpty();
  }

  @Test
  void clients_change_nothing_and_no_lease_expires_until_the_keyspace_opens() {
    follow();
    nodes.settle();
    refused(ErrorCode.KEYSPACE_IS_SHADOW, () -> nodes.put(nodes.follower(), "b"));
    refused(ErrorCode.KEYSPACE_IS_SHADOW, () -> read(false, 0));
    refused(
        ErrorCode.KEYSPACE_IS_SHADOW, () -> nodes.<Long>ask(reply -> shard().keepAlive(5, reply)));
    nodes.simulation.runFor(Duration.ofMinutes(1));
    assertThat(read(true, 0)).hasSize(1);

    enter(ShadowMode.OPEN);
    nodes.simulation.runFor(SECOND);
    assertThat(read(false, 0)).hasSize(1);
    nodes.simulation.runFor(Duration.ofSeconds(10));
    assertThat(read(false, 0)).isEmpty();
    refused(ErrorCode.SHADOW_CHANGED, () -> apply(put(pair("b", 22, 22, 1, 0))));
  }

  @Test
  void a_write_that_is_logged_after_the_closing_has_no_effect() {
    var failures = new ArrayList<ErrorCode>();
    var closing = new ShadowCommand.Update(OWNER, 0, 0, ShadowMode.CLOSED, false, 0, REPORT);
    nodes.simulation.runFor(Duration.ofSeconds(5));
    shard().shadow().apply(closing, Reply.from(_ -> {}, e -> failures.add(e.code())));
    var put = new Operation.Put(Bytes.of("late"), Bytes.EMPTY, 0, false, false, false);
    shard().write(put, Reply.from(_ -> {}, e -> failures.add(e.code())));
    nodes.settle();

    assertThat(failures).containsExactly(ErrorCode.RETURNED_TO_ETCD);
    assertThat(read(true, 0)).isEmpty();
  }

  private List<WatchAnswer> watch(HostedShard at, long startRevision) {
    var answers = new ArrayList<WatchAnswer>();
    var sink =
        new WatchSink() {
          @Override
          public boolean ready() {
            return true;
          }

          @Override
          public void send(WatchAnswer answer) {
            answers.add(answer);
          }
        };
    var all = Span.prefix(Bytes.EMPTY);
    at.watch(sink, Caller.NOBODY)
        .create(new WatchRequest(all, startRevision, 0, false, false, false, false, false));
    nodes.settle();
    return answers;
  }

  @Test
  void a_rollback_ends_each_watch_after_its_last_event() {
    nodes.put(nodes.leader(), "a");
    var open = watch(nodes.follower().node().defaultShard(), 0);
    enter(ShadowMode.CLOSED);
    nodes.simulation.runFor(Duration.ofSeconds(5));
    assertThat(open).as("the rollback may still be aborted").noneMatch(WatchAnswer::canceled);

    // The phase SWITCHED, `reversed` and an id.
    var returned = Bytes.wrap(new byte[] {8, 5, 16, 1, 29, 1, 0, 0, 0});
    var _ =
        apply(
            new ShadowCommand.Update(
                OWNER, status().version(), 0, ShadowMode.CLOSED, false, 0, returned));
    nodes.simulation.runFor(Duration.ofSeconds(2));
    assertThat(open).as("a script may redirect the client").noneMatch(WatchAnswer::canceled);
    nodes.simulation.runFor(Duration.ofSeconds(2));
    assertThat(open.getLast().canceled()).isTrue();
    var history = watch(shard(), 1);

    assertThat(history).flatMap(WatchAnswer::events).hasSize(1);
    assertThat(List.of(open, history, watch(shard(), 0)))
        .allMatch(
            each -> each.getLast().cancelReason().equals(ErrorCode.RETURNED_TO_ETCD.message()));
  }

  @Test
  void a_keyspace_with_data_is_never_replaced() {
    nodes.put(nodes.leader(), "mine");
    refused(ErrorCode.SHADOW_NEEDS_EMPTY, () -> enter(ShadowMode.LOADING));
    refused(ErrorCode.SHADOW_REFUSED, () -> enter(ShadowMode.FOLLOWING));
    refused(ErrorCode.SHADOW_CHANGED, () -> apply(new ShadowCommand.Clear(0)));
    assertThat(read(false, 0)).hasSize(1);
  }

  @Test
  void commands_of_an_earlier_owner_revision_or_version_are_refused() {
    follow();
    long version = status().version();
    var _ = apply(put(pair("b", 21, 21, 1, 0)));
    refused(ErrorCode.SHADOW_CHANGED, () -> apply(put(pair("b", 21, 21, 1, 0))));
    refused(
        ErrorCode.SHADOW_CHANGED,
        () ->
            apply(new ShadowCommand.Update(OWNER, version, 20, ShadowMode.OPEN, true, 0, REPORT)));
    var _ = apply(new ShadowCommand.Update(8, version, 0, ShadowMode.FOLLOWING, true, 0, REPORT));
    refused(ErrorCode.SHADOW_CHANGED, () -> apply(put(pair("c", 22, 22, 1, 0))));
    refused(
        ErrorCode.SHADOW_CHANGED,
        () ->
            apply(new ShadowCommand.Update(OWNER, version, 21, ShadowMode.OPEN, true, 0, REPORT)));
  }

  @Test
  void another_version_than_in_etcd_stops_the_replay_and_the_opening() {
    follow();
    assertThat(apply(put(pair("a", 3, 21, 6, 0))).differsAt()).isZero();
    assertThat(apply(put(pair("a", 3, 22, 9, 0))).differsAt()).isEqualTo(22);
    refused(ErrorCode.SHADOW_CHANGED, () -> apply(put(pair("b", 23, 23, 1, 0))));
    refused(ErrorCode.SHADOW_REFUSED, () -> enter(ShadowMode.OPEN));

    follow();
    enter(ShadowMode.OPEN);
  }

  @Test
  void a_lease_gets_its_time_later_and_is_revoked_only_without_keys() {
    follow();
    var _ = apply(put(pair("b", 21, 21, 1, 6)));
    var _ = apply(new ShadowCommand.SetLeases(OWNER, List.of(new StoredLease(6, 30)), List.of(5L)));
    var store = shard().stateMachine().store();
    assertThat(store.leases()).containsExactly(new StoredLease(5, 2), new StoredLease(6, 30));
    assertThat(store.leaseKeys(6)).containsExactly(Bytes.of("b"));

    var _ = apply(put(pair("a", 3, 22, 6, 0)));
    var _ = apply(new ShadowCommand.SetLeases(OWNER, List.of(), List.of(5L)));
    assertThat(store.leases()).containsExactly(new StoredLease(6, 30));
  }

  @Test
  void the_copy_of_users_never_turns_authentication_off() {
    follow();
    var root =
        AuthUser.withoutLogins(
            "root", new PasswordHash(Bytes.of("hash")), false, List.of("root"), 4);
    var _ =
        apply(
            new ShadowCommand.SetUsers(
                OWNER, AuthCopy.withoutDeletions(true, 4, List.of(root), List.of())));
    var again =
        apply(
            new ShadowCommand.SetUsers(
                OWNER, AuthCopy.withoutDeletions(true, 2, List.of(root), List.of())));
    assertThat(again.authRevision()).isEqualTo(5);
    refused(
        ErrorCode.SHADOW_REFUSED, () -> apply(new ShadowCommand.SetUsers(OWNER, AuthCopy.NONE)));
  }

  @Test
  void members_that_compare_their_data_amid_a_base_raise_no_alarm() {
    beginBase();
    var late = nodes.follower();
    nodes.leader().delays =
        (to, frame) ->
            to == late.node().id() && FrameKind.ASK_HASH.matches(frame) ? SECOND : Duration.ZERO;
    for (int sub = 0; sub < 30; sub++) {
      var _ = apply(load(sub, pair("k" + sub, 10, 10, 1, 0)));
      nodes.simulation.runFor(Duration.ofMillis(500));
    }
    assertThat(shard().stateMachine().notices().alarms()).isEmpty();
  }

  @Test
  void malformed_commands_are_refused_before_the_log() {
    var good = new ImportedVersion(pair("a", 3, 10, 4, 0), 0, false);
    var reading = new Operation.Put(Bytes.of("a"), Bytes.EMPTY, 0, false, true, false);
    for (var command :
        List.of(
            new ShadowCommand.Load(OWNER, List.of(good, good), 0, 0),
            load(-1, good.pair()),
            load(0, pair("", 3, 10, 4, 0)),
            load(0, pair("a", 3, Long.MAX_VALUE, 4, 0)),
            load(0, pair("a", 3, 10, 0, 0)),
            new ShadowCommand.Load(OWNER, List.of(), 5, 6),
            new ShadowCommand.Replay(OWNER, 1, List.of(reading), List.of()),
            new ShadowCommand.SetLeases(OWNER, List.of(new StoredLease(0, 1)), List.of()),
            new ShadowCommand.SetUsers(
                OWNER, AuthCopy.withoutDeletions(true, 2, List.of(), List.of())),
            new ShadowCommand.Update(OWNER, 0, 0, ShadowMode.CLOSED, false, 0, Bytes.EMPTY))) {
      refused(ErrorCode.BAD_JOURNAL_CALL, () -> apply(command));
    }
  }
}
