package io.concordkv.node.members;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.codec.Crc32c;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.text.NetworkUrl;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.CommandEnvelope;
import io.concordkv.node.command.EnvelopeCodec;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.command.RequestId;
import io.concordkv.node.table.Member;
import io.concordkv.raft.Configuration;
import io.concordkv.raft.ConfigurationEntry;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/// The identity of this node: set at its first start, stored in the file `identity`, never changed.
/// The format is docs/formats/identity.md.
///
/// @param directoryId random id of the data directory; the same member with another value has lost
///   its data
/// @param founder whether the member was in the first configuration; otherwise it was added later
/// @param first the members at the time of the first start
public record MemberIdentity(
    long cluster, long member, long directoryId, boolean founder, List<Member> first) {
  /// The name of the file in the data directory.
  public static final String FILE = "identity";

  /// The subdirectory, in the data directory and in that of the log, with the data of a removed
  /// member.
  public static final String REMOVED = "removed";

  /// The file with the last trusted time. It describes the machine, so a new member may find it.
  public static final String CLOCK = "clock";

  private static final int MAGIC = 0x434B4944;
  private static final int VERSION = 2;
  private static final String FRESH = "identity.new";
  private static final String LOG = "wal";

  /// Names that a directory of a new node may have. `fixtures` has certificates that it made. k3s
  /// and RKE2 write `config` and `name`.
  private static final List<String> HARMLESS =
      List.of(
          CLOCK,
          CLOCK + ".new",
          "lost+found",
          "lock",
          FRESH,
          LogEvidence.FILE,
          "fixtures",
          "config",
          "name",
          REMOVED);

  /// Paths that belong to a node, an embedded store, a snapshot or etcd.
  private static final List<String> OF_STORES =
      List.of(LOG, "state", "shards", "STORE", "CURRENT", "member/snap");

  public MemberIdentity {
    first = List.copyOf(first);
  }

  public static MemberIdentity of(Bootstrap bootstrap, long directoryId) {
    var joins = bootstrap.joins();
    if (joins != null) {
      var first = new ArrayList<>(joins.members());
      if (bootstrap.founding()) {
        first.sort(Comparator.comparingLong(Member::id));
      }
      return new MemberIdentity(
          joins.cluster(), joins.member(), directoryId, bootstrap.founding(), first);
    }
    if (!bootstrap.founding()) {
      throw new ConcordException(
          ErrorCode.MEMBER_NOT_FOUND, "a node without data needs to know the cluster it joins");
    }
    var founders = new ArrayList<Member>();
    long self = 0;
    for (var entry : bootstrap.initialCluster().entrySet()) {
      long id = ClusterIds.member(entry.getValue(), bootstrap.clusterToken());
      var urls = entry.getValue().stream().sorted().toList();
      founders.add(Member.unstarted(id, urls, MemberType.VOTER));
      if (entry.getKey().equals(bootstrap.name())) {
        self = id;
      }
    }
    founders.sort(Comparator.comparingLong(Member::id));
    long cluster = ClusterIds.cluster(founders.stream().map(Member::id).toList());
    return new MemberIdentity(cluster, self, directoryId, true, founders);
  }

  /// A random id for a new directory. It is even, and those stored by format 7 or earlier are odd.
  public static long newDirectoryId(Env env) {
    return (new ByteReader(Bytes.wrap(env.entropy(8))).u64() | 2) & ~1L;
  }

  /// Whether this member founded its cluster with a release that finalizes upgrades. If such a
  /// cluster has no finalization yet, it is new, unless an older release has run it since.
  public boolean isFounderSinceFinalization() {
    return founder && (directoryId & 1) == 0;
  }

  /// Whether the directory already holds a node.
  public static boolean isSettled(FileSystem files) {
    return files.exists(FILE);
  }

  /// Reads the identity, or creates it from `bootstrap` at the first start.
  public static MemberIdentity settle(Env env, Bootstrap bootstrap) {
    var files = env.files();
    if (!isSettled(files)) {
      refuseForeign(files, bootstrap.lenient());
      var fresh = of(bootstrap, newDirectoryId(env));
      fresh.write(files);
      return fresh;
    }
    // The process that wrote the file may have ended before the directory entry was durable.
    files.syncDirectory("");
    var stored = read(files);
    LogEvidence.requireLog(files);
    if (stored.founder && bootstrap.founding()) {
      stored.refuseOther(of(bootstrap, stored.directoryId), bootstrap.lenient(), files);
    }
    return stored;
  }

  /// Refuses settings that endanger data. Other differences are normal after a restoration, and
  /// after changes of members or addresses.
  private void refuseOther(MemberIdentity wanted, boolean lenient, FileSystem files) {
    var founders = places(false);
    var named = wanted.places(false);
    var changed = "if the members have changed since, use --initial-cluster-state existing";
    String problem;
    if (founders.containsAll(wanted.places(true))) {
      problem =
          "Its peer URL is that of another member. With a copy of this data, the member would run"
              + " and vote twice: use the data directory or the settings of the right member; "
              + changed;
    } else if (lenient) {
      return;
    } else if (places(true).equals(wanted.places(true))
        && founders.equals(named)
        && cluster != wanted.cluster) {
      problem =
          "The peer URLs are the same, so the token is another one: start it with the"
              + " --initial-cluster-token with which it was restored or first started, or use"
              + " another data directory";
    } else if (!named.isEmpty() && Collections.disjoint(founders, named)) {
      problem =
          "It has never had the other members of --initial-cluster, and would serve clients apart"
              + " from them: use the --initial-cluster with which it was restored or first started,"
              + " or another data directory; "
              + changed;
    } else {
      return;
    }
    throw new ConcordException(
        ErrorCode.CLUSTER_ID_MISMATCH,
        "the data in %s belongs to member %x of cluster %x, but the settings make this member %x of cluster %x. %s"
            .formatted(
                files.describe(""), member, cluster, wanted.member, wanted.cluster, problem));
  }

  /// The peer addresses of this member, or of all other first members.
  private Set<String> places(boolean own) {
    return first.stream()
        .filter(each -> (each.id() == member) == own)
        .flatMap(each -> each.peerUrls().stream())
        .map(NetworkUrl::placeOf)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /// The first log entry of `group`. All founders write identical bytes. A member that was added
  /// later receives the entry from the leader.
  public ConfigurationEntry firstEntry(long group) {
    if (!founder) {
      return new ConfigurationEntry(Configuration.EMPTY, Bytes.EMPTY);
    }
    var found =
        new Command.Found(
            first.stream().map(each -> new Command.Founder(each.id(), each.peerUrls())).toList());
    var context = EnvelopeCodec.encode(CommandEnvelope.of(group, new RequestId(0, 0, 0), 0, found));
    var voters = Configuration.of(first.stream().map(Member::id).toList());
    return new ConfigurationEntry(voters, context);
  }

  /// The error for a start of a removed member.
  public ConcordException removed() {
    var error =
        new ConcordException(
            ErrorCode.MEMBER_NOT_FOUND,
            "this member, %x, was removed from cluster %x and cannot come back: "
                    .formatted(member, cluster)
                + "add it again, which gives it a new id, and start it with an empty data directory. "
                + howToEmpty("that directory")
                + ". With --join, the setting --rejoin-after does this automatically at startup");
    error.initCause(new Removal());
    return error;
  }

  /// Whether `failure` comes from [#removed].
  public static boolean isRemoval(Throwable failure) {
    return failure.getCause() instanceof Removal;
  }

  private static final class Removal extends Exception {}

  /// Whether the directory of a new node may have an entry with this name.
  public static boolean isHarmless(String name) {
    return HARMLESS.contains(name);
  }

  /// Advice for operators, whose scripts for etcd delete only `member`.
  public static String howToEmpty(String directory) {
    return "Delete all files in %s, among them \"%s\", \"%s\" and \"state\", and in its --wal-dir. Deleting \"member\" is not enough"
        .formatted(directory, FILE, LOG);
  }

  /// Refuses a directory with files of another program or store. The directory of the log may be a
  /// mounted disk.
  ///
  /// @param lenient whether only the files of stores count
  public static void refuseForeign(FileSystem files, boolean lenient) {
    for (var name : lenient ? OF_STORES.stream().filter(files::exists).toList() : files.list("")) {
      boolean mounted =
          name.equals(LOG) && List.of("lost+found", REMOVED).containsAll(files.list(LOG));
      if (!mounted && !isHarmless(name)) {
        throw new ConcordException(
            ErrorCode.CLUSTER_ID_MISMATCH,
            "the data directory "
                + files.describe("")
                + " is not empty and holds no data of a node (found \""
                + name
                + "\"): use an empty or a new directory");
      }
    }
  }

  public void write(FileSystem files) {
    LogEvidence.forget(files);
    var out = new ByteWriter().u32(MAGIC).u8(VERSION).u64(cluster).u64(member);
    out.u64(directoryId).flag(founder);
    out.list(
        first,
        (w, each) ->
            MemberType.write(
                w.u64(each.id()).list(each.peerUrls(), ByteWriter::text), each.type()));
    out.u32(out.crc(0));
    try (var file = files.open(FRESH, FileSystem.Mode.WRITE)) {
      file.truncate(0);
      file.write(0, out.finish().toByteBuffer());
      file.sync();
    }
    files.rename(FRESH, FILE);
    files.syncDirectory("");
  }

  public static MemberIdentity read(FileSystem files) {
    try (var file = files.open(FILE, FileSystem.Mode.READ)) {
      var buffer = ByteBuffer.allocate((int) Math.min(file.size(), 1 << 20));
      file.read(0, buffer);
      var bytes = Bytes.copyOf(buffer.flip());
      if (bytes.length() < 4
          || Crc32c.of(bytes.slice(0, bytes.length() - 4))
              != new ByteReader(bytes.slice(bytes.length() - 4)).u32()) {
        throw new CorruptionError(
            files.describe(FILE),
            0,
            "its checksum does not match. It holds the identity of this node: replace the member,"
                + " and do not edit the file");
      }
      var in = new ByteReader(bytes.slice(0, bytes.length() - 4));
      if (in.u32() != MAGIC || in.u8() != VERSION) {
        throw new CorruptionError(
            files.describe(FILE), 0, "it is not an identity of version " + VERSION);
      }
      long cluster = in.u64();
      long member = in.u64();
      long directoryId = in.u64();
      boolean founder = in.flag();
      var first =
          in.list(each ->
              Member.unstarted(each.u64(), each.list(ByteReader::text), MemberType.read(each)));
      in.end();
      return new MemberIdentity(cluster, member, directoryId, founder, first);
    }
  }
}
