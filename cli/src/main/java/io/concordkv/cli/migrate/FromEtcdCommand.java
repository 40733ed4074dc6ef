package io.concordkv.cli.migrate;

import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.command.GlobalOptions;
import io.concordkv.cli.command.RootCommand;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.source.KeySpan;
import io.concordkv.cli.source.MigrationLog;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.member.outcome.ServerErrors;
import io.concordkv.member.print.ShownText;
import io.concordkv.member.text.ByteText;
import io.concordkv.tls.TlsSettings;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Copies a running etcd cluster into an empty ConcordKV cluster, and follows its changes until the
/// clients switch.
@Command(
    name = "from-etcd",
    mixinStandardHelpOptions = true,
    description = {
      "Copy a running etcd cluster into an empty ConcordKV cluster, and follow its changes.",
      "The source is only read. --endpoints and the options of its connection mean the source."
    },
    footer = {
      "",
      "1. concord migrate from-etcd --endpoints=ETCD --to=CONCORDKV",
      "   copies all keys and follows all changes. It may be interrupted: the same command"
          + " resumes.",
      "2. Stop all clients of etcd.",
      "3. Repeat the command with --finish. It compares every key, attaches the leases, and says",
      "   when clients may start with the new endpoints.",
      "",
      "Copied: keys, values, leases with their ids. Leases of up to 5 minutes get their full time",
      "again, longer ones the time that remains.",
      "Users and roles are copied, but etcd does not give out passwords: set them anew.",
      "Not copied: the versions and the create and mod revisions of keys, which the API cannot"
          + " set.",
      "Programs that store them must read their keys again. The target continues above the revision",
      "of etcd, so a resumed watch gets an error, and Kubernetes reloads by itself."
    })
final class FromEtcdCommand implements Callable<Integer> {
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(60);
  private static final long MIB = 1 << 20;

  @Option(
      names = "--to",
      required = true,
      paramLabel = "host:port,...",
      description = "client addresses of the ConcordKV cluster")
  private String to = "";

  @Option(
      names = "--to-keyspace",
      paramLabel = "name",
      description = "an empty keyspace of that cluster (default: that of the addresses)")
  private String toKeyspace = "";

  @Option(
      names = "--to-user",
      paramLabel = "name[:password]",
      description = "user of that cluster; --user is the one of etcd")
  private String toUser = "";

  @Option(names = "--to-password", paramLabel = "password", description = "password of --to-user")
  private String toPassword = "";

  @Option(
      names = "--to-cacert",
      paramLabel = "file",
      description = "as --cacert, for that cluster (default: the same file)")
  private String toCacert = "";

  @Option(
      names = "--to-cert",
      paramLabel = "file",
      description = "as --cert, for that cluster (default: the same file)")
  private String toCert = "";

  @Option(
      names = "--to-key",
      paramLabel = "file",
      description = "as --key, for that cluster (default: the same file)")
  private String toKey = "";

  @Option(names = "--prefix", paramLabel = "KEY", description = "copy only keys with this prefix")
  private String prefix = "";

  @Option(
      names = "--finish",
      description = "complete the migration; the clients of etcd must be stopped")
  private boolean finish;

  @Option(
      names = "--dry-run",
      description = "check both clusters and print the plan; write nothing")
  private boolean dryRun;

  @Option(
      names = "--max-rate",
      paramLabel = "MIB",
      description = "read at most this many MiB a second from etcd (default: no limit)")
  private long maxRate;

  /// Default limit of etcd servers.
  private static final long DEFAULT_REQUEST_BYTES = 1_572_864;

  @Option(
      names = "--quiet-period",
      paramLabel = "10s",
      description = "with --finish: how long etcd must receive no writes (default: 10s)")
  private String quietPeriod = "10s";

  @Option(
      names = "--merge-users",
      description = "accept users and roles that the target has under the same names")
  private boolean mergeUsers;

  private final RootCommand root;

  FromEtcdCommand(RootCommand root) {
    this.root = root;
  }

  @Override
  public Integer call() throws InterruptedException {
    long maxRequestBytes = root.options().maxRequestBytes(DEFAULT_REQUEST_BYTES);
    if (maxRate < 0 || maxRequestBytes < 1) {
      throw new CommandFailure(
          ExitCode.BAD_ARGUMENTS, "--max-rate and --max-request-bytes must be positive");
    }
    var session = root.session();
    var log = new MigrationLog(session.err());
    var from = root.options().client(session).withCallTimeout(CALL_TIMEOUT);
    var cluster =
        ClientOptions.of(GlobalOptions.endpoints(to))
            .withDialTimeout(from.dialTimeout())
            .withCallTimeout(from.callTimeout())
            .withTls(targetTls(from));
    var into = toKeyspace.isEmpty() ? cluster : cluster.withKeyspace(toKeyspace);
    var user =
        GlobalOptions.credentials(
            toUser,
            toPassword,
            name -> session.password("target " + name, "Password of --to-user: "));
    try (var source = new PatientClient("etcd", from, log);
        var target = new PatientClient("the target", into.withCredentials(user), log)) {
      run(session, log, source, target);
    } catch (MigrationTarget.TakenOver e) {
      throw e.failure();
    } catch (ClientException.Rejected e) {
      if (e.errorName().equals("KEYSPACE_IS_SHARDED")) {
        throw new CommandFailure(
            ExitCode.ERROR,
            "a migration needs unsharded keyspaces at both ends. To copy keys to or from a sharded one, use `concord export` and `concord import`");
      }
      throw e;
    }
    session.out().flush();
    return ExitCode.OK.number();
  }

  /// Returns the certificates for the target. Each missing file is the one for etcd.
  private @Nullable TlsSettings targetTls(ClientOptions from) {
    boolean given = !(toCacert + toCert + toKey).isEmpty();
    if (!given && !to.contains("https://")) {
      return null;
    }
    var tls = from.tls() == null ? TlsSettings.DEFAULT : from.tls();
    if (!toCacert.isEmpty()) {
      tls = tls.withAuthorities(toCacert);
    }
    return (toCert + toKey).isEmpty() ? tls : tls.withCertificate(toCert, toKey);
  }

  private void run(
      CommandSession session, MigrationLog log, PatientClient source, PatientClient target)
      throws InterruptedException {
    var quiet = new QuietPeriod(GlobalOptions.duration("--quiet-period", quietPeriod), target);
    var span = KeySpan.of(ByteText.encode(prefix));
    var header = source.header(span.start());
    var report = new MigrationReport(session.out(), source, target);
    var raise = new RevisionRaise(target, log);
    if (!dryRun) {
      raise.resume();
    }
    if (target.isSameStore(source, span.start())) {
      throw new CommandFailure(
          ExitCode.BAD_ARGUMENTS, "--endpoints and --to name the same cluster");
    }
    var writer = new MigrationTarget(target);
    var stored = writer.load();
    if (stored.isPresent()) {
      requireSame(stored.get(), header.getClusterId(), span);
    } else {
      requireEmpty(writer, target, span);
    }
    // An earlier run with --finish may have copied the users.
    boolean hasFinished =
        stored.filter(it -> it.phase() == MigrationState.Phase.FINISHING).isPresent();
    if (!mergeUsers && !hasFinished && span.prefix().isEmpty()) {
      requireOtherNames(source, target);
    }
    if (dryRun) {
      report.plan(span, stored.isPresent());
      return;
    }
    raise.prepare(header.getRevision());
    var state = writer.takeOver(MigrationState.first(header, span));
    log.line(
        stored.isPresent()
            ? "resuming at revision " + state.revision() + " of etcd"
            : "copying etcd at " + source.endpoints() + " to " + target.endpoints());
    long maxRequestBytes = root.options().maxRequestBytes(DEFAULT_REQUEST_BYTES);
    var comparison =
        new KeyComparison(
            new PageReader(source, maxRequestBytes, maxRate * MIB),
            new PageReader(target, maxRequestBytes, 0));
    try (var leases = new LeaseTransfer(source, target);
        var migration = new EtcdMigration(source, writer, span, state, comparison, leases, log)) {
      migration.resume();
      if (finish) {
        new MigrationEnd(session, source, target, span, raise)
            .run(migration, writer, leases, quiet);
      } else {
        migration.follow();
      }
    }
  }

  private static void requireOtherNames(PatientClient source, PatientClient target)
      throws InterruptedException {
    try {
      var namesakes = new UserTransfer(source, target).namesakes();
      if (!namesakes.isEmpty()) {
        throw new CommandFailure(
            ExitCode.ERROR,
            "both clusters have %s. Delete them in the target. With --merge-users, they keep their passwords there, and get the permissions of both"
                .formatted(ShownText.of(String.join(", ", namesakes))));
      }
    } catch (ClientException.Rejected e) {
      // This user cannot copy them either, which --finish reports.
      if (!ServerErrors.isDenied(e)) {
        throw e;
      }
    }
  }

  private static void requireSame(MigrationState state, long cluster, KeySpan span) {
    if (state.source() != cluster) {
      throw new CommandFailure(
          ExitCode.ERROR,
          "the target belongs to a migration from another cluster, with the id %x. This etcd has the id %x. Use an empty target"
              .formatted(state.source(), cluster));
    }
    if (!state.prefix().equals(span.prefix())) {
      throw new CommandFailure(
          ExitCode.ERROR,
          "the target belongs to a migration with --prefix="
              + ByteText.decode(state.prefix().toByteArray())
              + ": repeat it with the same prefix");
    }
  }

  private static void requireEmpty(MigrationTarget writer, PatientClient target, KeySpan span)
      throws InterruptedException {
    long keys = writer.countKeys(span);
    if (keys > 0) {
      throw new CommandFailure(
          ExitCode.ERROR,
          "the target has "
              + keys
              + " keys"
              + (span.prefix().isEmpty() ? "" : " with this prefix")
              + ", but no unfinished migration: it must be empty for a new one. A migration that has ended with \"Every key is equal\" needs no second --finish");
    }
    int leases = target.call(client -> client.lease().list()).getLeasesCount();
    if (leases > 0 && span.prefix().isEmpty()) {
      throw new CommandFailure(
          ExitCode.ERROR,
          "the target has " + leases + " leases, so clients use it already: it must be empty");
    }
  }
}
