package io.concordkv.node.members;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.backup.journal.HistoryIds;
import io.concordkv.base.ByteReader;
import io.concordkv.base.ByteWriter;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.FileSystem;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Result;
import io.concordkv.node.TestNodes;
import io.concordkv.node.TestNodes.One;
import io.concordkv.node.api.MemberRules;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.Declaration;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.RateLimit;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.HistoryChange;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.node.command.ShadowMode;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.node.shadow.ShadowState;
import io.concordkv.node.table.ShardKeys;
import java.nio.ByteBuffer;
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

  /// The footer of a table ends with its version, a checksum, four zeros and its magic.
  private static final int VERSION_FROM_END = 4 + 4 + 4 + 8;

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
    speakFormat7("n1");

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
  void a_held_feature_is_refused_with_the_command_and_gets_no_fallback() {
    nodes.configs.put("n0", NodeConfig.DEFAULT);
    upgradeFromFormat5();
    assertThat(storedLevels()).containsOnly(ClusterFeature.BASE.level());
    for (var name : ALL) {
      var at = nodes.one(name);
      assertThatThrownBy(() -> createSeries(at))
          .hasMessage(ErrorCode.UPGRADE_NOT_FINALIZED.message())
          .hasMessageContaining("concord upgrade finalize");
      assertThat(
              this.<Boolean>ask(reply ->
                  at.node()
                      .keyspaces()
                      .checkFeature(ClusterFeature.SERIES_PARTITIONS, reply::done)))
          .isTrue();
    }

    assertThat(finalizeAt(nodes.one("n1"))).isTrue();

    assertThat(createSeries(nodes.one("n1")).keyspace("m")).isNotNull();
    nodes.until("it has ids", () -> nodes.leader().node().journals().context().ids().isKnown());
  }

  @Test
  void a_hold_is_no_reason_for_a_fallback_beside_an_older_member() {
    upgradeFromFormat5();
    var at = nodes.one("n0");
    nodes.one("n1").rewrites =
        frame ->
            FrameKind.LEVEL.matches(frame)
                ? FrameKind.LEVEL.frame(1, new ByteWriter().u32(12).flag(true).finish())
                : frame;
    assertThat(this.<ClusterUpgrade.Status>ask(upgrade(at)::status).behind()).hasSize(1);

    assertThat(
            this.<Boolean>ask(reply ->
                at.node().keyspaces().checkFeature(ClusterFeature.SERIES_PARTITIONS, reply::done)))
        .isTrue();
  }

  @Test
  void tables_get_the_heads_of_values_only_after_the_finalization() {
    upgradeFromFormat5();
    assertThat(tableVersionsAfterLargePut("a")).containsOnly(3);

    assertThat(finalizeAt(nodes.one("n0"))).isTrue();
    nodes.settle();

    assertThat(tableVersionsAfterLargePut("b")).contains(4);
  }

  private List<Integer> tableVersionsAfterLargePut(String key) {
    var at = nodes.one("n0");
    var put = new Operation.Put(Bytes.of(key), Bytes.of("v".repeat(4096)), 0, false, false, false);
    nodes.<Result>ask(reply -> at.node().defaultShard().write(put, reply));
    at.node().defaultShard().stateMachine().flushAlone();
    nodes.settle();
    var files = at.env().files();
    var versions = new ArrayList<Integer>();
    for (var name : files.list("state").stream().filter(each -> each.endsWith(".sst")).toList()) {
      try (var file = files.open("state/" + name, FileSystem.Mode.READ)) {
        var version = ByteBuffer.allocate(Integer.BYTES);
        file.read(file.size() - VERSION_FROM_END, version);
        versions.add(new ByteReader(Bytes.copyOf(version.flip())).u32());
      }
    }
    return versions;
  }

  @Test
  void a_new_cluster_needs_no_finalization_even_after_a_restart_of_its_founders() {
    nodes.start("n0");
    nodes.start("n1");
    nodes.settle();
    restart("n0", HOLDING);
    restart("n1", HOLDING);
    assertThat(upgrade(nodes.one("n0")).rollbackFormat()).isZero();

    nodes.start("n2");

    assertThat(storedLevels()).containsOnly(NEWEST);
    assertThat(nodes.leader().node().journals().context().ids().isKnown()).isTrue();
  }

  /// As after a `snapshot restore` of this release for servers of the previous one.
  @Test
  void a_cluster_that_an_older_release_has_run_is_not_new_whoever_created_its_directories() {
    nodes.start("n0");
    nodes.start("n1");
    nodes.settle();
    nodes.leader().submitWithoutGate(new HistoryChange.Assign(new HistoryIds(1, 2, 1, false)));
    nodes.settle();

    nodes.start("n2");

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
