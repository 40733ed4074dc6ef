package io.concordkv.cli.process;

import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileException;
import io.concordkv.base.real.RealEnv;
import io.concordkv.cli.command.GlobalOptions;
import io.concordkv.cli.dump.VerifiedSnapshot;
import io.concordkv.cli.help.CommandExamples;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.cli.print.SnapshotStatus;
import io.concordkv.member.config.CommandWords;
import io.concordkv.member.config.ConfigException;
import io.concordkv.member.config.EncryptionSettings;
import io.concordkv.member.config.ServerSettings;
import io.concordkv.member.options.ServerOptions;
import io.concordkv.member.process.WalDirectory;
import io.concordkv.member.restoration.OmissionWarnings;
import io.concordkv.member.restoration.OnLoop;
import io.concordkv.node.DataDirectoryLock;
import io.concordkv.node.EtcdDirectoryImport;
import io.concordkv.node.SnapshotRestoration;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.maintenance.NodeSnapshots;
import io.concordkv.node.shard.OmittedData;
import io.concordkv.storage.engine.lsm.transfer.LsmCheckpoint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The commands `concord snapshot verify` and `concord snapshot restore`, which work on the
/// directory of a snapshot without a server.
public final class SnapshotFiles {
  private static final String USAGE =
      """
      Usage: concord snapshot verify DIR|FILE
             concord snapshot status FILE [--write-out=simple|json|fields|table]
             concord snapshot restore DIR|FILE --data-dir=NEW [--name=... --initial-cluster=...
               --initial-cluster-token=... --initial-advertise-peer-urls=... --wal-dir=...
               --encryption-key-file=...] [--keep-revision | --bump-revision=N] [--allow-missing-writes]

      FILE is the output of etcdctl snapshot save, from etcd or ConcordKV. For a FILE, restore also
      accepts --skip-hash-check if it was copied from a data directory.
      DIR is a directory written by concord snapshot save --at-member, or a copy of one. An incremental
      snapshot needs its base in the same parent directory, under its original name.

      A snapshot contains one keyspace. The commands list the keyspaces that it omits.
      verify reads every file and compares it with what was saved. status only warns about a bad checksum.
      restore creates NEW, the data directory for an initial member of a NEW cluster. Run it once per
      member, each with its own --name and the same --initial-cluster and --initial-cluster-token. Start
      the members with those settings and --initial-cluster-state new. If the peer URLs are unchanged,
      the token must differ from the old cluster's.

      The new cluster raises the revision at its first start and compacts the history, so that clients of
      the old cluster reread their keys. Give all members the same options:
        --bump-revision=N        raise it by exactly N instead
        --keep-revision          keep revision and history, if all clients stopped before the snapshot
        --allow-missing-writes   restore a snapshot that is known to lack acknowledged writes
      """;

  /// The flags of a server that a restoration carries out.
  private static final List<String> RESTORING =
      List.of(
          "name",
          "data-dir",
          "wal-dir",
          "initial-cluster",
          "initial-cluster-token",
          "initial-advertise-peer-urls",
          "listen-peer-urls",
          "encryption-key-file",
          "encryption-key-command",
          "config",
          "config-file");

  private SnapshotFiles() {}

  /// Whether this class handles the subcommand of `snapshot`. A server handles the others.
  public static boolean knows(List<String> words) {
    return !words.isEmpty() && List.of("verify", "restore", "status").contains(words.getFirst());
  }

  /// Returns the command line with the flags behind the words `snapshot verify|restore|status`, if
  /// it has them.
  public static List<String> flagsLast(List<String> words) {
    return EtcdctlFlags.last(words);
  }

  private static OutputFormat format(@Nullable String given) {
    return OutputFormat.parse(GlobalOptions.first(System.getenv(), given, "WRITE_OUT", "simple"));
  }

  public static int run(List<String> words) {
    if (words.contains("--help") || words.contains("-h")) {
      System.out.print(USAGE + CommandExamples.section("concord snapshot"));
      return ExitCode.OK.number();
    }
    try {
      var given = EtcdctlFlags.effective(words.subList(1, words.size()));
      var format = given.flags().remove(EtcdctlFlags.WRITE_OUT);
      if (given.operands().size() != 1) {
        throw bad("missing snapshot: concord snapshot " + words.getFirst() + " DIR|FILE");
      }
      var snapshot = Path.of(given.operands().getFirst()).toAbsolutePath().normalize();
      boolean file = Files.isRegularFile(snapshot);
      if (!file && !Files.isDirectory(snapshot)) {
        var directory = snapshot.getParent();
        throw bad(
            directory == null || Files.exists(directory)
                ? "there is no file or directory " + snapshot
                : DirectoryProblem.missing(directory));
      }
      var database = snapshot.resolve(EtcdDirectoryImport.DATABASE);
      if (Files.exists(database)) {
        throw bad(
            "%s is a data directory of etcd, not a snapshot. Its database is %s: status reads it, and so does concord snapshot restore %s --skip-hash-check"
                .formatted(snapshot, database, database));
      }
      if (words.getFirst().equals("restore")) {
        restore(snapshot, given);
      } else if (!given.flags().isEmpty()) {
        throw bad(words.getFirst() + " takes one snapshot and nothing else");
      } else if (words.getFirst().equals("status")) {
        if (!file) {
          throw bad("status reads a file of etcdctl snapshot save; use verify for " + snapshot);
        }
        new SnapshotStatus(EtcdFileCommands.status(snapshot)).print(format(format));
      } else if (file) {
        EtcdFileCommands.verify(snapshot);
      } else {
        verify(snapshot);
      }
      return ExitCode.OK.number();
    } catch (CommandFailure e) {
      System.err.println("Error: " + e.getMessage());
      System.err.println("Run 'concord snapshot " + words.getFirst() + " --help' for usage.");
      return e.exit().number();
    } catch (CorruptionError damaged) {
      System.err.println("Error: " + damaged.getMessage());
      return ExitCode.INVALID_INPUT.number();
    } catch (ConcordException | ConfigException | FileException | UncheckedIOException e) {
      System.err.println("Error: " + e.getMessage());
      return ExitCode.ERROR.number();
    }
  }

  private static void verify(Path snapshot) {
    VerifiedSnapshot verified;
    try {
      verified = VerifiedSnapshot.read(snapshot);
    } catch (UncheckedIOException noTemporaryFiles) {
      var files = RealEnv.filesUnder(root(snapshot));
      verified =
          new VerifiedSnapshot(LsmCheckpoint.verify(files, within(snapshot)), OmittedData.NONE);
      System.err.println(
          "warning: omitted keyspaces are not named: " + noTemporaryFiles.getMessage());
    }
    var checkpoint = verified.checkpoint();
    System.out.println(
        "%s is intact: log entry %d, %d files, %s"
            .formatted(
                snapshot,
                checkpoint.mark(),
                checkpoint.tables().size(),
                checkpoint.base().isEmpty()
                    ? "all of them here"
                    : "some of them in " + snapshot.resolveSibling(checkpoint.base())));
    OmissionWarnings.print(verified.omitted().warnings(), System.err);
  }

  private static void restore(Path snapshot, CommandWords given) {
    var own = RestoreFlags.take(given.flags(), Files.isRegularFile(snapshot));
    var settings = ServerSettings.of(given.flagWords(), Map.of(), List.of());
    var options = ServerOptions.of(settings, "");
    if (options.dataDir().isEmpty()) {
      throw bad("--data-dir is missing: the data directory of the new member");
    }
    var target = Path.of(options.dataDir()).toAbsolutePath().normalize();
    refuseUsed(target);
    var walDir = options.start().walDir();
    if (!walDir.isEmpty()) {
      refuseUsed(Path.of(walDir).toAbsolutePath().normalize());
    }
    EncryptionSettings.use(settings);
    given.flags().keySet().stream()
        .filter(flag -> !RESTORING.contains(flag))
        .forEach(flag -> System.err.println("warning: --" + flag + " has no effect on a restore"));
    var bootstrap =
        Bootstrap.founder(
            options.name(), options.token(), new TreeMap<>(options.initialCluster()), List.of());
    var done =
        locked(
            target,
            walDir,
            () ->
                Files.isRegularFile(snapshot)
                    ? EtcdFileCommands.restore(snapshot, target, bootstrap, own)
                    : restore(snapshot, target, bootstrap, own));
    System.out.println(
        "%s is the directory of member %x of the new cluster %x, from log entry %d on."
            .formatted(target, done.member(), done.cluster(), done.index()));
    var omitted = isComplete(snapshot) ? done.omitted().withoutTransactions() : done.omitted();
    var warnings = new ArrayList<>(omitted.warnings());
    EtcdFileCommands.missingWrites(snapshot).ifPresent(warnings::add);
    OmissionWarnings.print(warnings, System.err);
    OmissionWarnings.keep(warnings, RealEnv.filesUnder(target));
  }

  /// Locks `target` as a server does. If the work fails, it removes the lock file and the link to
  /// `walDir`, so that the directory is empty again.
  private static SnapshotRestoration.Done locked(
      Path target, String walDir, Supplier<SnapshotRestoration.Done> work) {
    try (var lock = DataDirectoryLock.of(RealEnv.filesUnder(target))) {
      boolean done = false;
      try {
        WalDirectory.link(target, walDir);
        var result = work.get();
        done = true;
        return result;
      } finally {
        if (!done) {
          WalDirectory.unlink(target);
          lock.discard();
        }
      }
    }
  }

  private static boolean isComplete(Path snapshot) {
    return Files.isDirectory(snapshot)
        && NodeSnapshots.isComplete(RealEnv.filesUnder(root(snapshot)), within(snapshot));
  }

  private static SnapshotRestoration.Done restore(
      Path snapshot, Path target, Bootstrap bootstrap, RestoreFlags flags) {
    var revision = flags.revision();
    if (!isComplete(snapshot) && !flags.allowsMissingWrites()) {
      flags.confirmIntents(VerifiedSnapshot.read(snapshot).omitted());
    }
    OnLoop.<Boolean>await(
        root(target),
        "restore",
        (env, then) -> {
          SnapshotRestoration.place(env.files(), within(snapshot), within(target.resolve("state")));
          then.accept(true);
        });
    return OnLoop.await(
        target,
        "restore",
        (env, then) -> SnapshotRestoration.run(env, NodeConfig.DEFAULT, bootstrap, revision, then));
  }

  private static void refuseUsed(Path target) {
    var problem = DirectoryProblem.of(target);
    if (problem.isPresent()) {
      throw bad(problem.get());
    }
    if (!Files.exists(target)) {
      return;
    }
    try (var entries = Files.list(target)) {
      if (entries.anyMatch(entry -> !entry.endsWith("lost+found"))) {
        throw bad(target + " is not empty: restore into a new directory, or remove its files");
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot list " + target, e);
    }
  }

  /// Returns the root of the file system: the two directories share files, so both need the same
  /// root.
  private static Path root(Path path) {
    return path.getRoot();
  }

  private static String within(Path path) {
    return path.toString();
  }

  private static CommandFailure bad(String why) {
    return new CommandFailure(ExitCode.BAD_ARGUMENTS, why);
  }
}
