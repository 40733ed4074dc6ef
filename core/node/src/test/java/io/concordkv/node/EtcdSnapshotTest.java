package io.concordkv.node;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.FileSystem;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.TestNodes.One;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.AuthCopy;
import io.concordkv.node.auth.AuthRole;
import io.concordkv.node.auth.AuthUser;
import io.concordkv.node.auth.PasswordHash;
import io.concordkv.node.auth.RolePermission;
import io.concordkv.node.etcdfile.EtcdExport;
import io.concordkv.node.etcdfile.EtcdSnapshotFile;
import io.concordkv.node.maintenance.EtcdSnapshots;
import io.concordkv.node.maintenance.SnapshotScope;
import io.concordkv.node.shard.OmittedData;
import io.concordkv.node.table.Member;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.Simulation;
import io.concordkv.transport.SilentTransport;
import io.concordkv.transport.Transport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.zip.GZIPInputStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Snapshots in the format of etcd, and clusters that begin with one.
@Tag("heavy")
public final class EtcdSnapshotTest {
  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final RangeQuery ALL = RangeQuery.of(Span.prefix(Bytes.EMPTY));

  private final Simulation simulation = new Simulation(11);

  /// The blobs of a snapshot of `one`.
  private static List<Bytes> stream(TestNodes nodes, One one) {
    var opened = new ArrayList<EtcdSnapshots.Stream>();
    one.node()
        .defaultShard()
        .etcdSnapshots()
        .open(
            SnapshotScope.KEYSPACE,
            Reply.from(
                opened::add,
                failure -> {
                  throw failure;
                }));
    nodes.until("it is open", () -> !opened.isEmpty());
    var stream = opened.getFirst();
    var blobs = new ArrayList<Bytes>();
    var ends = new ArrayList<Boolean>();
    while (ends.isEmpty()) {
      int before = blobs.size();
      stream.next(
          more -> {
            blobs.addAll(more);
            if (more.isEmpty()) {
              ends.add(true);
            }
          },
          failure -> {
            throw failure;
          });
      nodes.until("more", () -> blobs.size() > before || !ends.isEmpty());
    }
    stream.close();
    long bytes = blobs.stream().mapToLong(Bytes::length).sum();
    assertThat(bytes).isEqualTo(stream.bytes() + blobs.getLast().length());
    return blobs;
  }

  public static void write(FileSystem files, String path, List<Bytes> blobs) {
    files.createDirectories("");
    try (var file = files.open(path, FileSystem.Mode.CREATE)) {
      long at = 0;
      for (var blob : blobs) {
        file.write(at, blob.toByteBuffer());
        at += blob.length();
      }
      file.sync();
    }
  }

  /// Restores the file `snapshot` of `env` and starts a node.
  private Node restore(SimEnv env, long revisionBump) {
    var members = new TreeMap<>(Map.of("x", List.of("http://x:1")));
    var bootstrap = Bootstrap.founder("x", "new", members, List.of("http://x:2"));
    var done = new ArrayList<SnapshotRestoration.Done>();
    var snapshot = EtcdSnapshotFile.open(env.files(), "snapshot");
    env.loop()
        .post(() ->
            EtcdRestoration.run(
                env,
                NodeConfig.DEFAULT,
                bootstrap,
                snapshot,
                RestoredRevision.bumpedBy(revisionBump),
                done::add));
    assertThat(simulation.runUntil(() -> !done.isEmpty(), PATIENCE)).isTrue();
    snapshot.close();
    env.files().delete("snapshot");
    var started = new ArrayList<Node>();
    var ready = new ArrayList<Boolean>();
    env.loop()
        .post(() -> {
          var node = Node.open(env, NodeConfig.DEFAULT, bootstrap, new Alone());
          node.defaultShard().whenReady(() -> ready.add(true));
          started.add(node);
        });
    assertThat(simulation.runUntil(() -> !ready.isEmpty(), PATIENCE)).isTrue();
    return started.getFirst();
  }

  private static final class Alone implements MemberDialer {
    @Override
    public Transport dial(long self, long cluster, long directoryId) {
      return new SilentTransport();
    }

    @Override
    public void members(List<Member> members, List<Long> removed) {}
  }

  private List<KeyValue> read(Node node, long revision) {
    var answers = new ArrayList<List<KeyValue>>();
    node.defaultShard()
        .range(
            ALL.at(revision),
            true,
            Reply.from(
                answer -> answers.add(answer.value().pairs()),
                failure -> {
                  throw failure;
                }));
    assertThat(simulation.runUntil(() -> !answers.isEmpty(), PATIENCE)).isTrue();
    return answers.getFirst();
  }

  @Test
  void a_restored_cluster_has_all_pairs_and_leases_of_the_snapshot() {
    var nodes = TestNodes.found(1, NodeConfig.DEFAULT);
    var old = nodes.leader();
    nodes.<Result>ask(reply -> old.node().defaultShard().grantLease(7, 600, reply));
    for (int i = 0; i < 300; i++) {
      var value = Bytes.wrap(new byte[i * 20]);
      long lease = i % 3 == 0 ? 7 : 0;
      var put = new Operation.Put(Bytes.of("key" + i % 200), value, lease, false, false, false);
      nodes.<Result>ask(reply -> old.node().defaultShard().write(put, reply));
    }
    var delete = new Operation.DeleteRange(Span.prefix(Bytes.of("key1")), false);
    nodes.<Result>ask(reply -> old.node().defaultShard().write(delete, reply));
    var pairs =
        nodes
            .<Result.Ranged>ask(reply -> old.node().defaultShard().range(ALL, false, reply))
            .pairs();
    long revision = old.node().defaultShard().stateMachine().store().revision();

    var blobs = stream(nodes, old);
    var env = simulation.env("x");
    write(env.files(), "snapshot", blobs);
    try (var file = EtcdSnapshotFile.open(env.files(), "snapshot")) {
      file.verify();
      assertThat(file.status().revision()).isEqualTo(revision);
      assertThat(file.status().totalKeys()).isEqualTo(pairs.size());
    }
    var node = restore(env, 0);

    assertThat(read(node, 0)).isEqualTo(pairs);
    assertThat(node.defaultShard().stateMachine().store().revision()).isEqualTo(revision);
    assertThat(node.defaultShard().stateMachine().store().leases())
        .isEqualTo(old.node().defaultShard().stateMachine().store().leases());
    assertThat(node.defaultShard().stateMachine().store().leaseKeys(7))
        .isEqualTo(old.node().defaultShard().stateMachine().store().leaseKeys(7));
  }

  /// Without its users, a restored cluster would be open to everybody.
  @Test
  void users_and_their_permissions_survive() {
    var env = simulation.env("x");
    var permission =
        new RolePermission(RolePermission.READ, new Span(Bytes.of("a"), Bytes.of("b")));
    var password = new PasswordHash(Bytes.of("$2a$04$hash"));
    var copy =
        AuthCopy.withoutDeletions(
            true,
            9,
            List.of(
                AuthUser.withoutLogins("alice", password, false, List.of("r", "s"), 9),
                AuthUser.withoutLogins("root", PasswordHash.NONE, true, List.of("root"), 9)),
            List.of(
                AuthRole.unsharded("r", List.of(permission)),
                AuthRole.unsharded("root", List.of())));
    var nodes = TestNodes.found(1, NodeConfig.DEFAULT);
    var shard = nodes.leader().node().defaultShard().stateMachine();
    try (var export =
        new EtcdExport(shard.store().export(), List.of(), copy, shard.applied().last())) {
      export.open();
      write(env.files(), "snapshot", export.next(Integer.MAX_VALUE));
    }

    var node = restore(env, 0);

    assertThat(node.defaultShard().stateMachine().auth().copy()).isEqualTo(copy);
  }

  @Test
  void the_file_names_omitted_data() {
    var nodes = TestNodes.found(1, NodeConfig.DEFAULT);
    var old = nodes.leader().node();
    var shard = old.defaultShard().stateMachine();
    var omitted = new OmittedData(List.of("a", "b"), List.of("2.1.1 (keys k)"), List.of());
    var env = simulation.env("x");
    try (var export =
        new EtcdExport(
            shard.store().export(),
            List.of(),
            shard.auth().copy(),
            shard.applied().last(),
            omitted,
            false)) {
      export.open();
      write(env.files(), "snapshot", export.next(Integer.MAX_VALUE));
    }
    try (var file = EtcdSnapshotFile.open(env.files(), "snapshot")) {
      assertThat(file.omitted()).isEqualTo(omitted);
    }
  }

  @ParameterizedTest
  @CsvSource({"false, COPY_OF_SHADOW", "true,"})
  void the_copy_of_a_shadow_is_closed_unless_an_etcd_has_changed_it(
      boolean changed, @Nullable ErrorCode refusal) {
    var nodes = TestNodes.found(1, NodeConfig.DEFAULT);
    var old = nodes.leader();
    for (int revision = 2; revision <= '9'; revision++) {
      nodes.put(old, "key");
    }
    old.submitWithoutGate(old.node().defaultShard().stateMachine().tables().shadow().closeCopy(1));
    nodes.settle();
    var env = simulation.env("x");
    var content = new StringBuilder();
    stream(nodes, old).forEach(blob -> content.append(new String(blob.toArray(), ISO_8859_1)));
    // Moves the mark before the last change. The revision of a key is followed by an underscore.
    var file =
        changed
            ? content.toString().replaceAll("(\\x00{7})9(?!_)", "$1" + '8')
            : content.toString();
    write(env.files(), "snapshot", List.of(Bytes.wrap(file.getBytes(ISO_8859_1))));

    var restored = restore(env, 100).defaultShard().stateMachine();

    assertThat(restored.tables().shadow().refusal()).isEqualTo(refusal);
  }

  @Test
  void a_lease_has_its_full_time_because_it_may_be_renewed_after_the_snapshot() {
    var nodes = TestNodes.found(1, NodeConfig.DEFAULT);
    nodes.<Result>ask(reply -> nodes.leader().node().defaultShard().grantLease(7, 60, reply));
    nodes.simulation.runFor(Duration.ofSeconds(50));
    var env = simulation.env("x");
    write(env.files(), "snapshot", stream(nodes, nodes.leader()));

    var node = restore(env, 0);

    simulation.runFor(Duration.ofSeconds(55));
    assertThat(node.defaultShard().stateMachine().store().leases()).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"1f8b0800, gzip", "504b0304, zip", "28b52ffd, zstd"})
  void a_packed_file_is_named_as_such(String start, String program) {
    var files = simulation.env("x").files();
    write(files, "snapshot", List.of(Bytes.wrap(HexFormat.of().parseHex(start))));

    assertThatThrownBy(() -> EtcdSnapshotFile.open(files, "snapshot"))
        .hasMessageContaining("compressed with " + program);
  }

  @Test
  void a_raised_revision_compacts_everything_before_it() {
    var nodes = TestNodes.found(1, NodeConfig.DEFAULT);
    nodes.put(nodes.leader(), "a");
    nodes.put(nodes.leader(), "a");
    var env = simulation.env("x");
    write(env.files(), "snapshot", stream(nodes, nodes.leader()));

    var node = restore(env, 1000);

    assertThat(node.defaultShard().stateMachine().store().revision()).isEqualTo(1003);
    assertThat(node.defaultShard().stateMachine().store().compactRevision()).isEqualTo(1003);
    assertThat(read(node, 0)).hasSize(1);
  }

  /// etcd 3.7.1 wrote the file: 40 puts to the keys k0 to k9, a deletion of k3, a compaction to
  /// revision 12, a lease of 1000 s with the key `leased`, and 100 KB at the key `big`.
  public static Bytes written() {
    try (var stream = EtcdSnapshotTest.class.getResourceAsStream("etcd-3.7.1.db.gz.base64");
        var content =
            new GZIPInputStream(Base64.getMimeDecoder().wrap(Objects.requireNonNull(stream)))) {
      return Bytes.wrap(content.readAllBytes());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void a_snapshot_of_etcd_keeps_its_history() {
    var env = simulation.env("x");
    write(env.files(), "snapshot", List.of(written()));
    try (var file = EtcdSnapshotFile.open(env.files(), "snapshot")) {
      file.verify();
      var status = file.status();
      assertThat(status.revision()).isEqualTo(44);
      assertThat(status.totalKeys()).isEqualTo(11);
      assertThat(status.version()).isEqualTo("3.7.0");
    }
    var node = restore(env, 0);

    var now = read(node, 0);
    assertThat(now).hasSize(11);
    assertThat(now.getFirst().value().length()).isEqualTo(100_000);
    assertThat(now.get(1)).isEqualTo(new KeyValue(Bytes.of("k0"), 2, 32, 4, 0, Bytes.of("v31")));
    assertThat(node.defaultShard().stateMachine().store().leases())
        .singleElement()
        .matches(l -> l.ttlSeconds() == 1000);
    assertThat(read(node, 14)).hasSize(10);
    assertThat(read(node, 14).getFirst())
        .isEqualTo(new KeyValue(Bytes.of("k0"), 2, 12, 2, 0, Bytes.of("v11")));
    assertThat(node.defaultShard().stateMachine().store().compactRevision()).isEqualTo(12);
  }

  @Test
  void damage_is_found_and_never_hangs_or_crashes() {
    var content = written().toArray();
    var env = simulation.env("x");
    env.files().createDirectories("");
    for (int at = 0; at < content.length - 32; at += 97) {
      var damaged = content.clone();
      damaged[at] ^= (byte) 0xFF;
      damaged[at + 1] = 2;
      try (var file = env.files().open("snapshot", FileSystem.Mode.WRITE)) {
        file.write(0, ByteBuffer.wrap(damaged));
      }
      try (var file = EtcdSnapshotFile.open(env.files(), "snapshot")) {
        assertThatThrownBy(file::verify).isInstanceOf(CorruptionError.class);
        file.status();
      } catch (CorruptionError found) {
        assertThat(found).hasMessageNotContaining("null");
      }
    }
  }
}
