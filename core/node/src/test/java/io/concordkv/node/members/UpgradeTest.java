package io.concordkv.node.members;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.backup.journal.HistoryIds;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Result;
import io.concordkv.node.TestNodes;
import io.concordkv.node.TestNodes.One;
import io.concordkv.node.api.MemberRules;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.cluster.Declaration;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.RateLimit;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.CommitKey;
import io.concordkv.node.command.FinalizeUpgrade;
import io.concordkv.node.command.HistoryChange;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.node.command.ShadowMode;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.node.shadow.ShadowState;
import io.concordkv.node.table.ShardKeys;
import io.concordkv.node.transaction.CommitOutcome;
import io.concordkv.node.transaction.CommitRequest;
import io.concordkv.txn.Priority;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/// The hold and the finalization of upgrades. A stored level decides which releases open the data.
final class UpgradeTest {
  private static final NodeConfig HOLDING =
      NodeConfig.builder()
          .members(new MemberRules(true, 1, 0, MemberRules.REPLACE_AFTER, null, 0, false))
          .build();

  private static final List<String> ALL = List.of("n0", "n1", "n2");
  private static final int NEWEST = ClusterFeature.NEWEST.level();
  private static final int OF_FORMAT_7 = ClusterFeature.HISTORIES.level();

  private TestNodes nodes = TestNodes.of(3, HOLDING);

  /// A cluster without ids, as format 5 leaves it.
  private void upgradeFromFormat5() {
    ALL.forEach(nodes::startUpgraded);
    nodes.settle();
  }

  private void upgradeFromFormat7() {
    upgradeFromFormat5();
    var ids = new HistoryChange.Assign(new HistoryIds(1, 2, 1, false));
    nodes.leader().submitWithoutGate(ids);
    nodes.settle();
  }

  private void restart(String name, NodeConfig config) {
    nodes.stop(name);
    nodes.configs.put(name, config);
    nodes.start(name);
  }

  private void speakFormat7(String name) {
    nodes.one(name).rewrites =
        frame ->
            FrameKind.LEVEL.matches(frame)
                ? FrameKind.LEVEL.frame(
                    1, new ByteWriter().u32(14).raw(frame.payload().slice(4, 5)).finish())
                : frame;
  }

  private void speakRelease12(String name) {
    nodes.one(name).rewrites =
        frame ->
            FrameKind.LEVEL.matches(frame)
                ? FrameKind.LEVEL.frame(
                    1,
                    new ByteWriter()
                        .u32(22)
                        .raw(frame.payload().slice(4, 5))
                        .u8(13)
                        .flag(false)
                        .finish())
                : frame;
  }

  private List<String> warnings(String name) {
    var lines = new ArrayList<String>();
    upgrade(nodes.one(name)).observeWarnings(lines::add);
    return lines;
  }

  private void put(String name) {
    var put = new Operation.Put(Bytes.of("k"), Bytes.of("v"), 0, false, false, false);
    nodes.<Result>ask(reply -> nodes.one(name).node().defaultShard().write(put, reply));
  }

  private long revision(String name) {
    return nodes.one(name).node().defaultShard().stateMachine().store().revision();
  }

  private void pass(ClusterFeature feature, String name) {
    var levels = nodes.one(name).node().keyspaces().levels();
    var _ =
        this.<Boolean>ask(reply -> levels.await(feature, () -> reply.done(true), reply::failed));
  }

  private int storedLevel(String name) {
    var engine = nodes.one(name).node().defaultShard().stateMachine().engine();
    return new ByteReader(Objects.requireNonNull(engine.get(ShardKeys.APPLIED))).u32();
  }

  private List<Integer> storedLevels() {
    nodes.settle();
    return ALL.stream().filter(nodes::runs).map(this::storedLevel).toList();
  }

  private <T> T ask(Consumer<Reply<T>> question) {
    var answers = new ArrayList<T>();
    var failures = new ArrayList<ConcordException>();
    question.accept(Reply.from(answers::add, failures::add));
    nodes.until("an answer comes", () -> !answers.isEmpty() || !failures.isEmpty());
    if (!failures.isEmpty()) {
      throw failures.getFirst();
    }
    return answers.getFirst();
  }

  private static ClusterUpgrade upgrade(One at) {
    return at.node().upgrade();
  }

  private boolean finalizeAt(One at) {
    return ask(upgrade(at)::finalizeNow);
  }

  private ShardMap createSeries(One at) {
    var series =
        new Declaration(
            0, Declaration.Kind.SERIES, Declaration.PARTITIONED_SERIES, 0, Bytes.of("m"));
    return ask(reply ->
        at.node().keyspaces().createDeclared("m", KeyspaceSettings.DEFAULT, 0, series, reply));
  }

  @Test
  void a_shadow_waits_for_the_finalization() {
    upgradeFromFormat7();
    var at = nodes.follower();
    var start = new ShadowCommand.Update(1, 0, 0, ShadowMode.LOADING, true, 0, Bytes.of("report"));
    Consumer<Reply<ShadowState>> shadow =
        reply -> at.node().defaultShard().shadow().apply(start, reply);
    assertThatThrownBy(() -> ask(shadow)).hasMessageContaining("upgrade finalize");
    assertThat(storedLevels()).containsOnly(OF_FORMAT_7);

    assertThat(finalizeAt(at)).isTrue();

    assertThat(ask(shadow).mode()).isEqualTo(ShadowMode.LOADING);
  }

  @Test
  void a_held_upgrade_stores_its_level_only_with_the_finalization() {
    upgradeFromFormat7();
    var at = nodes.follower();
    assertThat(storedLevels()).containsOnly(OF_FORMAT_7);
    assertThat(upgrade(at).rollbackFormat()).isEqualTo(7);
    assertThat(upgrade(at).isFinalized(ClusterFeature.NEWEST)).isFalse();

    assertThat(finalizeAt(at)).isTrue();

    assertThat(storedLevels()).containsOnly(NEWEST);
    assertThat(upgrade(at).rollbackFormat()).isZero();
    assertThat(upgrade(at).isFinalized(ClusterFeature.NEWEST)).isTrue();
    nodes.kill("n2");
    assertThat(finalizeAt(nodes.one("n0"))).isFalse();
  }

  @Test
  void a_rate_limit_needs_the_finalization() {
    upgradeFromFormat7();
    var at = nodes.follower();
    Consumer<Reply<ShardMap>> limit =
        reply ->
            at.node()
                .keyspaces()
                .alter("default", old -> old.withRateLimit(new RateLimit(9, false)), reply);
    assertThatThrownBy(() -> ask(limit))
        .hasMessageContaining(ErrorCode.UPGRADE_NOT_FINALIZED.message());

    assertThat(finalizeAt(at)).isTrue();

    assertThat(ask(limit).hasRateLimits()).isTrue();
    assertThat(at.node().defaultShard().stateMachine().tables().contentFeature())
        .isEqualTo(ClusterFeature.TENANT_CERTIFICATES);
  }

  @Test
  void the_finalization_survives_a_flush_and_is_no_part_of_a_copy() {
    upgradeFromFormat7();
    assertThat(finalizeAt(nodes.one("n0"))).isTrue();
    nodes.one("n0").node().defaultShard().stateMachine().flushAlone();
    nodes.settle();

    restart("n0", HOLDING);

    assertThat(upgrade(nodes.one("n0")).isFinalized(ClusterFeature.NEWEST)).isTrue();
    assertThat(nodes.one("n0").node().defaultShard().stateMachine().tables().contentFeature())
        .isEqualTo(ClusterFeature.BASE);
  }

  @Test
  void one_member_holds_the_upgrade_even_while_it_is_down() {
    upgradeFromFormat7();
    restart("n0", NodeConfig.DEFAULT);
    restart("n1", NodeConfig.DEFAULT);
    // The holding member follows after its restart.
    nodes.stop("n2");
    assertThat(storedLevels()).containsOnly(OF_FORMAT_7);
    nodes.start("n2");
    assertThat(storedLevels()).containsOnly(OF_FORMAT_7);
    assertThat(nodes.one("n2").leads()).isFalse();

    restart("n2", NodeConfig.DEFAULT);

    assertThat(storedLevels()).containsOnly(NEWEST);
  }

  @Test
  void the_finalization_names_older_and_silent_members() {
    upgradeFromFormat7();
    speakFormat7("n1");
    nodes.stop("n2");

    assertThatThrownBy(() -> finalizeAt(nodes.one("n0")))
        .hasMessage(
            ErrorCode.MEMBERS_TOO_OLD.message()
                + ": nothing was finalized, because n1 runs format 7 (before release 1.0.0), n2 does not respond");
    assertThat(storedLevels()).containsOnly(OF_FORMAT_7);
  }

  @Test
  void an_answer_from_before_a_rollback_does_not_count() {
    upgradeFromFormat7();
    assertThat(this.<ClusterUpgrade.Status>ask(upgrade(nodes.one("n0"))::status).behind())
        .isEmpty();
    nodes.simulation.runFor(Duration.ofMillis(100));
    speakFormat7("n1");

    assertThatThrownBy(() -> finalizeAt(nodes.one("n0")))
        .hasMessageEndingWith("n1 runs format 7 (before release 1.0.0)");
  }

  @Test
  void the_features_of_the_previous_release_work_during_the_hold() {
    upgradeFromFormat7();

    assertThat(createSeries(nodes.one("n0")).keyspace("m")).isNotNull();
    assertThat(storedLevels()).containsOnly(ClusterFeature.SERIES_PARTITIONS.level());
  }

  @Test
  void a_certificate_is_bound_only_after_the_finalization() {
    upgradeFromFormat7();
    var at = nodes.one("n0");
    var _ = createSeries(at);
    Supplier<ShardMap> bind =
        () ->
            ask(reply ->
                at.node().keyspaces().change(map -> map.bindings().bind("c", "m", "u", 1), reply));
    assertThatThrownBy(bind::get).hasMessage(ErrorCode.UPGRADE_NOT_FINALIZED.message());

    assertThat(finalizeAt(at)).isTrue();

    assertThat(bind.get().bindings().all()).containsOnlyKeys("c");
  }

  @Test
  void a_held_feature_is_refused_with_the_command() {
    nodes.configs.put("n0", NodeConfig.DEFAULT);
    upgradeFromFormat5();
    assertThat(storedLevels()).containsOnly(ClusterFeature.BASE.level());
    for (var name : ALL) {
      var at = nodes.one(name);
      assertThatThrownBy(() -> createSeries(at))
          .hasMessage(ErrorCode.UPGRADE_NOT_FINALIZED.message())
          .hasMessageContaining("concord upgrade finalize");
    }

    assertThat(finalizeAt(nodes.one("n1"))).isTrue();

    assertThat(createSeries(nodes.one("n1")).keyspace("m")).isNotNull();
    nodes.until("it has ids", () -> nodes.leader().node().journals().context().ids().isKnown());
  }

  @Test
  void a_new_cluster_stores_its_level_without_an_operator_and_without_its_last_founder() {
    nodes.start("n0");
    nodes.start("n1");

    pass(ClusterFeature.NEWEST, "n0");

    assertThat(storedLevels()).containsOnly(NEWEST);
    assertThat(nodes.leader().node().journals().context().ids().isKnown()).isTrue();
    nodes.start("n2");
    assertThat(storedLevels()).hasSize(3).containsOnly(NEWEST);
  }

  @Test
  void a_founder_of_the_previous_release_keeps_a_new_cluster_at_its_level() {
    // Each one sees the others as members of 1.2, so the leader does, too.
    ALL.forEach(nodes::start);
    ALL.forEach(this::speakRelease12);

    assertThat(storedLevels()).containsOnly(ClusterFeature.OLDEST_PEER.level());
    pass(ClusterFeature.KEYED_WRITES, "n0");
  }

  @Test
  void a_member_below_the_floor_is_cut_off_and_named_until_it_is_upgraded() {
    upgradeFromFormat7();
    var warnings = warnings("n0");
    speakFormat7("n1");
    nodes.simulation.runFor(Duration.ofSeconds(10));

    put("n0");
    nodes.simulation.runFor(Duration.ofSeconds(1));

    assertThat(revision("n1")).isLessThan(revision("n0"));
    assertThat(nodes.one("n0").node().isConnected(nodes.one("n1").node().id())).isFalse();
    assertThat(warnings)
        .filteredOn(line -> line.contains("is refused"))
        .singleElement()
        .asString()
        .contains("member n1", "format 7", "starts from release 1.2.0");

    restart("n1", HOLDING);
    nodes.until("it catches up", () -> revision("n1") == revision("n0"));
  }

  @Test
  void a_commit_with_a_fingerprint_needs_the_finalization() {
    upgradeFromFormat7();
    var at = nodes.follower();
    var put = new Operation.Put(Bytes.of("k"), Bytes.of("v"), 0, false, false, false);
    var part =
        new CommitRequest.Part(
            KeyspaceDescriptor.DEFAULT.id(), Principal.CLUSTER, List.of(), List.of(), List.of(put));
    var key = new CommitKey(Bytes.wrap(new byte[CommitRequest.KEY_BYTES]), CommitKey.BLOCK, null);
    var request =
        CommitRequest.withoutAge(List.of(part), Priority.NORMAL, null, key.encode(), false, 5000);
    Consumer<Reply<CommitOutcome>> commit =
        reply -> at.node().transactions().commit(request, reply);

    assertThatThrownBy(() -> ask(commit)).hasMessage(ErrorCode.UPGRADE_NOT_FINALIZED.message());
    assertThat(finalizeAt(at)).isTrue();
    assertThat(ask(commit)).isInstanceOf(CommitOutcome.Committed.class);
  }

  @Test
  void a_hold_below_the_floor_is_logged_once() {
    upgradeFromFormat7();
    var warnings = warnings("n0");
    nodes.simulation.runFor(Duration.ofSeconds(10));
    assertThat(warnings).singleElement().asString().contains("concord upgrade finalize");
  }

  @Test
  void a_rolling_upgrade_from_the_floor_serves_its_features_and_refuses_newer_ones() {
    upgradeFromFormat7();
    nodes.leader().submitWithoutGate(new FinalizeUpgrade(ClusterFeature.OLDEST_PEER));
    nodes.settle();
    restart("n0", NodeConfig.DEFAULT);
    restart("n2", NodeConfig.DEFAULT);
    speakRelease12("n1");
    var warnings = warnings("n0");
    nodes.simulation.runFor(Duration.ofSeconds(10));

    pass(ClusterFeature.KEYED_WRITES, "n0");
    put("n1");
    assertThatThrownBy(() -> pass(ClusterFeature.NEWEST, "n0"))
        .hasMessage(ErrorCode.MEMBERS_TOO_OLD.message() + ": member n1 runs an older release");
    nodes.stop("n1");
    assertThatThrownBy(() -> pass(ClusterFeature.NEWEST, "n0"))
        .hasMessage(ErrorCode.MEMBERS_TOO_OLD.message() + ": member n1 did not respond");
    assertThat(storedLevels()).containsOnly(ClusterFeature.OLDEST_PEER.level());
    assertThat(warnings).isEmpty();
  }

  @Test
  void a_command_of_release_1_2_without_a_term_is_proposed() {
    upgradeFromFormat7();
    var at = nodes.follower();
    var responses = new ArrayList<FrameKind>();
    nodes.leader().delays =
        (_, frame) -> {
          responses.add(FrameKind.of(frame));
          return Duration.ZERO;
        };
    at.rewrites =
        frame -> {
          if (!FrameKind.FORWARD_IN_TERM.matches(frame)) {
            return frame;
          }
          var in = new ByteReader(frame.payload());
          var _ = in.varint();
          return FrameKind.FORWARD.frame(frame.group(), in.rest());
        };

    put(ALL.stream().filter(name -> nodes.one(name) == at).findAny().orElseThrow());

    assertThat(responses).contains(FrameKind.CHECKS_TERMS);
  }

  /// As after a `snapshot restore` of this release for servers of the previous one.
  @Test
  void a_cluster_that_an_older_release_has_run_is_not_new_whoever_created_its_directories() {
    upgradeFromFormat7();
    for (var name : ALL) {
      nodes.stop(name);
      var files = nodes.simulation.env(name).files();
      var old = MemberIdentity.read(files);
      new MemberIdentity(old.cluster(), old.member(), 2, true, old.first()).write(files);
      nodes.simulation.kill(name);
      nodes.start(name);
    }

    assertThat(storedLevels()).containsOnly(OF_FORMAT_7);
    assertThat(upgrade(nodes.one("n0")).rollbackFormat()).isEqualTo(7);
  }

  @Test
  void a_single_member_holds_its_upgrade() {
    nodes = TestNodes.of(1, HOLDING);
    nodes.startUpgraded("n0");
    assertThat(storedLevels()).containsOnly(ClusterFeature.BASE.level());

    assertThat(finalizeAt(nodes.one("n0"))).isTrue();

    assertThat(storedLevels()).containsOnly(NEWEST);
  }

  @Test
  void added_members_hold_the_upgrade_and_a_witness_stores_the_finalization() {
    upgradeFromFormat7();
    nodes.add(nodes.leader(), "witness", MemberType.WITNESS);
    nodes.join("witness", nodes.leader());
    nodes.settle();
    nodes.add(nodes.leader(), "learner", MemberType.LEARNER);
    nodes.join("learner", nodes.leader());
    nodes.settle();
    ALL.forEach(name -> restart(name, NodeConfig.DEFAULT));
    assertThat(storedLevels()).containsOnly(OF_FORMAT_7);

    assertThat(finalizeAt(nodes.one("n0"))).isTrue();

    nodes.settle();
    assertThat(List.of("witness", "learner")).map(this::storedLevel).containsOnly(NEWEST);
  }
}
