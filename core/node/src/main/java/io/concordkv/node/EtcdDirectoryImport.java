package io.concordkv.node;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.Crc32c;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileSystem;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.etcdfile.EtcdLog;
import io.concordkv.node.etcdfile.EtcdSnapshotFile;
import io.concordkv.node.members.MemberIdentity;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// Imports a data directory that `etcdutl snapshot restore` has written, with its members and their
/// ids. The files of etcd stay. The caller holds the [DataDirectoryLock].
///
/// 1. The marker `importing` says that the state and the log are unfinished. After a crash, the
///    next import deletes them.
/// 2. An [EtcdRestoration] writes them, and the identity last.
/// 3. The marker gets a name with a checksum of the database. Later starts use it to notice another
///    restoration into the same directory.
/// 4. [#check] renames the database. Scripts for etcd then fail, instead of copying outdated data.
///
/// A directory on which etcd has run is refused. Its log may have writes that the database lacks,
/// and the databases of its members differ.
public final class EtcdDirectoryImport {
  /// The database in a data directory of etcd.
  public static final String DATABASE = "member/snap/db";

  private static final String RENAMED = DATABASE + ".imported";

  /// Exists while an imported `member` does, so that the start after its removal can warn.
  private static final String HAS_MEMBER = "imported";

  private static final String MARKERS = "member/snap";
  private static final String IMPORTING = MARKERS + "/importing";
  private static final String LOG = "wal";

  /// The meta pages of a database, which change with each of its transactions.
  private static final int HEAD_BYTES = 8 << 10;

  private EtcdDirectoryImport() {}

  /// Whether the directory has a database of etcd and no node.
  public static boolean isDue(FileSystem files) {
    return !MemberIdentity.isSettled(files) && files.exists(DATABASE);
  }

  /// Imports the directory, then runs `then`. On the loop. Fails with a [ConcordException], and
  /// changes nothing, unless a restoration has written it and etcd has not run since.
  public static void run(Env env, NodeConfig config, Consumer<SnapshotRestoration.Done> then) {
    var files = env.files();
    var cluster = log(files).restoredCluster();
    if (cluster == null) {
      throw refused(notRestored(files));
    }
    var snapshot = EtcdSnapshotFile.open(files, DATABASE);
    begin(files);
    var self = new TreeMap<String, List<String>>();
    self.put("", List.of());
    EtcdRestoration.run(
        env,
        config,
        new Bootstrap("", "", self, List.of(), true, cluster, false),
        snapshot,
        RestoredRevision.KEPT,
        done -> {
          snapshot.close();
          finish(files);
          then.accept(done);
        });
  }

  /// With `--wal-dir`, the log of etcd is in the same directory as that of this node.
  private static EtcdLog log(FileSystem files) {
    var inside = new EtcdLog(files, "member/wal");
    return inside.exists() ? inside : new EtcdLog(files, LOG);
  }

  private static String notRestored(FileSystem files) {
    var problem =
        log(files).exists()
            ? "etcd has run on it, or etcdutl snapshot restore has not completed it"
            : "its log is missing. If it is in another directory, give that as --wal-dir";
    return "%s is a data directory of etcd, but %s. Save a snapshot of the running etcd (etcdctl snapshot save FILE), and restore it into a new directory. If etcd cannot run any more, use: concord snapshot restore %s --skip-hash-check --data-dir=NEW%s"
        .formatted(
            files.describe(""),
            problem,
            files.describe(DATABASE),
            missingWrites(files).map(warning -> ". Note that " + warning).orElse(""));
  }

  /// A warning if the log in the data directory of etcd `files` is ahead of its database.
  public static Optional<String> missingWrites(FileSystem files) {
    long requests;
    try (var database = EtcdSnapshotFile.open(files, DATABASE)) {
      requests = log(files).requestsAfter(database.appliedIndex());
    }
    return requests == 0
        ? Optional.empty()
        : Optional.of(
            "the log of etcd has %d requests that its database lacks. They may be acknowledged writes, and a restore of %s loses them"
                .formatted(requests, files.describe(DATABASE)));
  }

  private static void begin(FileSystem files) {
    var own = Stream.of("state", LOG).flatMap(directory -> ownFiles(files, directory)).toList();
    if (!files.exists(IMPORTING)) {
      if (!own.isEmpty()) {
        throw refused(
            "%s has data restored by etcdutl, and files of a node without its identity (%s): move \"member\" into an empty data directory. A --wal-dir must not have the log of an earlier member"
                .formatted(files.describe(""), own.getFirst()));
      }
      files.open(IMPORTING, FileSystem.Mode.CREATE).close();
    }
    files.syncDirectory(MARKERS);
    own.forEach(files::delete);
    Stream.of("state", LOG).filter(files::exists).forEach(files::syncDirectory);
  }

  private static Stream<String> ownFiles(FileSystem files, String directory) {
    var names = files.exists(directory) ? files.list(directory) : List.<String>of();
    return names.stream()
        .filter(name -> !EtcdLog.isSegment(name) && !name.endsWith(".tmp"))
        .filter(name -> !name.equals("lost+found"))
        .map(name -> directory + "/" + name);
  }

  private static void finish(FileSystem files) {
    // The identity must be durable first.
    files.syncDirectory("");
    files.rename(IMPORTING, imported(files));
    files.syncDirectory(MARKERS);
  }

  private static String imported(FileSystem files) {
    try (var database = files.open(DATABASE, FileSystem.Mode.READ)) {
      var head = new byte[HEAD_BYTES];
      database.read(0, ByteBuffer.wrap(head));
      return "%s/imported-%08x".formatted(MARKERS, Crc32c.of(Bytes.wrap(head)));
    }
  }

  /// Checks the directory of a node before a start. Returns a warning if it has data of etcd that
  /// was not imported. Fails with a [ConcordException] if that data is a new restoration, which the
  /// operator expects the node to serve. Also warns once if imported data of etcd was removed.
  public static Optional<String> check(FileSystem files) {
    if (!files.exists(DATABASE)) {
      return noticeRemoval(files);
    }
    if (files.exists(IMPORTING)) {
      finish(files);
    }
    if (files.exists(imported(files))) {
      if (!files.exists(HAS_MEMBER)) {
        files.open(HAS_MEMBER, FileSystem.Mode.CREATE).close();
      }
      files.syncDirectory("");
      files.rename(DATABASE, RENAMED);
      files.syncDirectory(MARKERS);
      return Optional.empty();
    }
    if (log(files).restoredCluster() != null) {
      throw refused(
          "%s has the data of a node, and data restored by etcdutl that was not imported. To start from the restored data, move \"member\" into an empty data directory. To keep the current data, remove \"member\""
              .formatted(files.describe("")));
    }
    return Optional.of(
        files.describe("member") + " has data of etcd that this member neither has nor reads");
  }

  /// Whether [#check] may have something to do or to report.
  public static boolean needsCheck(FileSystem files) {
    return files.exists(DATABASE) || files.exists(HAS_MEMBER);
  }

  private static Optional<String> noticeRemoval(FileSystem files) {
    if (!files.exists(HAS_MEMBER) || files.exists(MARKERS)) {
      return Optional.empty();
    }
    files.delete(HAS_MEMBER);
    return MemberIdentity.isSettled(files)
        ? Optional.of(
            "%s was removed, but this member keeps all its keys: they are not stored there. To start empty, stop it first. %s"
                .formatted(files.describe("member"), MemberIdentity.howToEmpty(files.describe(""))))
        : Optional.empty();
  }

  private static ConcordException refused(String why) {
    return new ConcordException(ErrorCode.CLUSTER_ID_MISMATCH, why);
  }
}
