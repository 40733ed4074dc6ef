package io.concordkv.node.etcdfile;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileSystem;
import io.concordkv.node.EtcdDirectoryImport;
import io.concordkv.node.EtcdSnapshotTest;
import io.concordkv.node.SnapshotRestoration;
import io.concordkv.node.TestNodes;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.members.MemberIdentity;
import io.concordkv.testkit.PowerCut;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Data directories that `etcdutl snapshot restore` has written.
@Tag("heavy")
final class EtcdDirectoryImportTest {
  private static final String SEGMENT = "/0000000000000000-0000000000000000.wal";
  private static final String RENAMED = "member/snap/db.imported";
  private static final Bytes DATABASE = EtcdSnapshotTest.written();

  private final TestNodes nodes = TestNodes.found(1, NodeConfig.DEFAULT);

  private static byte[] log(String name) {
    try (var stream = EtcdDirectoryImportTest.class.getResourceAsStream("etcd-logs.txt")) {
      var text = new String(Objects.requireNonNull(stream).readAllBytes(), StandardCharsets.UTF_8);
      var line = text.lines().filter(each -> each.startsWith(name + " ")).findFirst().orElseThrow();
      return Base64.getDecoder().decode(line.substring(name.length() + 1));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Writes the files of etcd.
  private FileSystem restored(String name, String logDirectory, byte[] log) {
    var files = files(name);
    files.createDirectories("member/snap");
    files.createDirectories(logDirectory);
    EtcdSnapshotTest.write(files, EtcdDirectoryImport.DATABASE, List.of(DATABASE));
    EtcdSnapshotTest.write(
        files, logDirectory + SEGMENT, List.of(Bytes.wrap(log), Bytes.wrap(new byte[100])));
    files.syncDirectory("member/snap");
    files.syncDirectory(logDirectory);
    return files;
  }

  /// The files as a new process sees them.
  private FileSystem files(String name) {
    return nodes.simulation.env(name).files();
  }

  private boolean imports(String name) {
    return imports(nodes.simulation.env(name));
  }

  /// Does what a start does. Returns false if the power was cut.
  private boolean imports(Env env) {
    var simulation = nodes.simulation;
    var done = new ArrayList<SnapshotRestoration.Done>();
    try {
      if (EtcdDirectoryImport.isDue(env.files())) {
        EtcdDirectoryImport.run(env, NodeConfig.DEFAULT, done::add);
        if (!simulation.runUntil(() -> !done.isEmpty(), Duration.ofSeconds(20))) {
          return false;
        }
      }
      assertThat(EtcdDirectoryImport.check(env.files())).isEmpty();
      return true;
    } catch (PowerCut _) {
      return false;
    }
  }

  @Test
  void three_members_of_one_restoration_form_one_cluster_with_the_ids_of_etcd() {
    nodes.kill("n0");
    restored("a", "member/wal", log("a"));
    restored("b", "member/wal", log("b"));
    // As with --wal-dir.
    restored("c", "wal", log("c"));
    for (var name : List.of("a", "b", "c")) {
      assertThat(imports(name)).isTrue();
      nodes.start(name);
    }
    nodes.settle();

    nodes.put(nodes.one("a"), "new");
    nodes.settle();
    assertThat(nodes.keys(nodes.one("c"))).isEqualTo(12);
    assertThat(nodes.one("b").node().defaultShard().stateMachine().members())
        .extracting(member -> member.name() + "=" + member.peerUrls().getFirst())
        .containsExactlyInAnyOrder("a=http://n0:2380", "b=http://n1:2380", "c=http://n2:2380");
    assertThat(nodes.one("c").node().cluster()).isEqualTo(0x78E6705E9B40805AL);
    var third = files("c");
    assertThat(third.exists(EtcdDirectoryImport.DATABASE)).isFalse();
    assertThat(third.size(RENAMED)).isEqualTo(DATABASE.length());
    assertThat(third.exists("wal" + SEGMENT)).isTrue();
  }

  @Test
  void a_power_cut_at_any_operation_of_the_import_is_harmless() {
    nodes.kill("n0");
    int operation = 0;
    for (boolean cut = true; cut; ) {
      var name = "cut" + ++operation;
      restored(name, "wal", log("a"));
      var env = nodes.simulation.env(name);
      nodes.simulation.disk(name).powerCutAtOperation(operation);
      cut = !imports(env);
      nodes.simulation.disk(name).spare();
      nodes.simulation.powerCut(name);

      assertThat(imports(name)).isTrue();
      assertThat(files(name).list("member/snap")).contains("db.imported").doesNotContain("db");
      assertThat(files(name).exists("imported")).isTrue();
      var store = nodes.start(name).node().defaultShard().stateMachine().store();
      assertThat(store.revision()).as(name).isEqualTo(44);
      nodes.kill(name);
    }
    assertThat(operation).isGreaterThan(20);
  }

  @Test
  void a_directory_on_which_etcd_has_run_is_refused() {
    restored("a", "member/wal", log("used"));

    assertThatThrownBy(() -> imports("a")).hasMessageContaining("etcd has run on it");
    var files = files("a");
    assertThat(files.list("")).containsExactly("member");
    assertThat(new EtcdLog(files, "member/wal").requestsAfter(5)).isEqualTo(2);
    assertThat(new EtcdLog(files, "member/wal").requestsAfter(7)).isZero();
  }

  @Test
  void no_damage_of_the_log_changes_the_members() {
    var whole = new EtcdLog(restored("a", "wal", log("a")), "wal").restoredCluster();
    assertThat(whole).isNotNull();
    var disk = nodes.simulation.disk("a");
    for (int offset = 0; offset < log("a").length; offset++) {
      disk.flipBit("wal" + SEGMENT, offset, 1);
      var read = new EtcdLog(files("a"), "wal").restoredCluster();
      assertThat(read).isIn(null, whole);
      disk.flipBit("wal" + SEGMENT, offset, 1);
    }
  }

  @Test
  void a_second_restoration_into_the_directory_of_a_node_is_not_ignored() {
    var files = restored("n0", "member/wal", log("a"));

    assertThatThrownBy(() -> EtcdDirectoryImport.check(files))
        .hasMessageContaining("data restored by etcdutl that was not imported");
  }

  @Test
  void the_state_of_a_node_that_has_lost_its_identity_is_not_replaced() {
    restored("a", "member/wal", log("a"));
    assertThat(imports("a")).isTrue();
    files("a").delete(MemberIdentity.FILE);

    assertThatThrownBy(() -> nodes.start("a")).hasMessageContaining("is not empty");
    files("a").rename(RENAMED, EtcdDirectoryImport.DATABASE);
    assertThatThrownBy(() -> imports("a")).hasMessageContaining("without its identity");
    assertThat(files("a").list("state")).isNotEmpty();
  }

  @Test
  void the_database_that_an_earlier_release_has_imported_is_renamed() {
    restored("a", "wal", log("a"));
    assertThat(imports("a")).isTrue();
    files("a").rename(RENAMED, EtcdDirectoryImport.DATABASE);
    files("a").delete("imported");

    assertThat(imports("a")).isTrue();
    assertThat(files("a").list("member/snap")).contains("db.imported").doesNotContain("db");
  }
}
