package io.concordkv.cli.shadow;

import io.concordkv.cli.lock.SignalledEnd;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.source.EtcdCluster;
import io.concordkv.cli.source.RevisionReads;
import io.concordkv.client.ClientException;
import io.concordkv.member.print.ShownText;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.v1.ShadowReport;
import io.concordkv.shadow.EtcdAccess;
import io.concordkv.shadow.ShadowOperator;
import io.concordkv.shadow.ShadowReplicator;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CancellationException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// The commands that run a [ShadowReplicator] until its shadow ends, or until a signal.
abstract class ReplicatorCommand extends ShadowClientCommand {
  @Mixin private final EtcdOptions etcdOptions = new EtcdOptions();

  @Option(
      names = "--work-dir",
      paramLabel = "directory",
      description = "holds a snapshot while it is read (default: the temporary directory)")
  private Path workDirectory = Path.of(System.getProperty("java.io.tmpdir"));

  /// Checks both stores, and begins the shadow unless it exists. Returns its report.
  abstract ShadowReport begin(
      ShadowOperator operator, ShadowKeyspace keyspace, EtcdCluster etcd, EtcdAccess access)
      throws InterruptedException;

  @Override
  void checkOptions() {
    if (!Files.isDirectory(workDirectory) || !Files.isWritable(workDirectory)) {
      throw badArguments("--work-dir must be a writable directory: " + workDirectory);
    }
  }

  @Override
  void run(ShadowOperator operator, ShadowKeyspace keyspace) {
    try (var end = SignalledEnd.begin();
        var etcd = new EtcdCluster(etcdOptions.client(session()));
        var access = new EtcdConnections(etcd)) {
      end.exitWith(ExitCode.INTERRUPTED.number());
      var begun = begin(operator, keyspace, etcd, access);
      end.exitWith(ExitCode.OK.number());
      new ShadowReplicator(
              operator.host(),
              keyspace,
              access,
              StoreCopy.source(etcd, keyspace, workDirectory),
              begun)
          .run();
    } catch (InterruptedException | CancellationException signal) {
      operator.host().log("the replicator has stopped. The same command continues the shadow");
    }
  }

  /// Fails unless the endpoints that respond are those of one cluster. Returns its header.
  static ResponseHeader identify(EtcdCluster etcd) throws InterruptedException {
    ResponseHeader header;
    try {
      header = etcd.header();
      var _ = etcd.client().auth().users();
    } catch (ClientException.Rejected rejected) {
      throw refusal(
          ShadowKeyspace.isAboutLogin(rejected)
              ? "etcd rejects the login (%s): give --etcd-user=root:PASSWORD, or the certificate of a user with the role root"
              : "the store at --etcd cannot be read: %s",
          rejected.getMessage());
    } catch (ClientException silent) {
      throw new CommandFailure(
          ExitCode.BAD_CONNECTION,
          ShownText.of("etcd: " + silent.getMessage() + ". --etcd takes its client URLs"));
    }
    for (var status : etcd.statuses().values()) {
      if (status.getHeader().getClusterId() != header.getClusterId()) {
        throw refusal("--etcd has members of several clusters: give those of one");
      }
    }
    return header;
  }

  /// Only ConcordKV has the service `Shadows`, and its cluster id tells the keyspaces apart.
  static void requireTwoStores(EtcdCluster etcd, ShadowKeyspace keyspace) {
    try {
      var _ = etcd.client().internal().shadow().status();
    } catch (ClientException.Rejected other) {
      return;
    }
    var own = keyspace.call(client -> client.kv().range(RevisionReads.PROBE)).getHeader();
    if (own.getClusterId() == etcd.header().getClusterId()) {
      throw refusal("--etcd and --endpoints name the same store");
    }
  }

  @SuppressWarnings("AnnotateFormatMethod")
  static CommandFailure refusal(String format, @Nullable Object... arguments) {
    return new CommandFailure(ExitCode.ERROR, ShownText.of(format.formatted(arguments)));
  }
}
