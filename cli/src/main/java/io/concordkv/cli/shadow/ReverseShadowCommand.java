package io.concordkv.cli.shadow;

import io.concordkv.cli.source.EtcdCluster;
import io.concordkv.cli.source.RevisionReads;
import io.concordkv.client.ClientException;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.v1.ShadowReport;
import io.concordkv.shadow.EtcdAccess;
import io.concordkv.shadow.FenceSentry;
import io.concordkv.shadow.ShadowHost;
import io.concordkv.shadow.ShadowOperator;
import io.concordkv.shadow.WayBack;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "reverse",
    description = {
      "Replicate the selected keyspace to an etcd, so that you can roll back",
      "That etcd must have an earlier state of the keyspace, and no other clients.",
      "The command waits for it, and runs until you stop it."
    })
final class ReverseShadowCommand extends ReplicatorCommand {
  private static final Duration POLL = Duration.ofMillis(250);

  @Option(names = "--yes", description = "skip the confirmation prompt")
  private boolean yes;

  @Override
  boolean hasConsent() {
    return yes;
  }

  @Override
  ShadowReport begin(
      ShadowOperator operator, ShadowKeyspace keyspace, EtcdCluster etcd, EtcdAccess access)
      throws InterruptedException {
    var checks =
        new WayBack.Checks() {
          @Override
          public ResponseHeader await() throws InterruptedException {
            return FenceSentry.during(operator, access, () -> awaitStart(etcd, operator.host()));
          }

          @Override
          public void compare(long revision) throws InterruptedException {
            check(etcd, keyspace, revision, operator.host());
          }
        };
    return new WayBack(operator, access, checks).begin();
  }

  /// The leases of a restored etcd expire soon after its start, so this command may start first.
  private static ResponseHeader awaitStart(EtcdCluster etcd, ShadowHost host)
      throws InterruptedException {
    for (int attempt = 0; ; attempt++) {
      try {
        var _ = etcd.header();
        return identify(etcd);
      } catch (ClientException failure) {
        if (failure instanceof ClientException.Rejected rejected && !rejected.isTemporary()) {
          return identify(etcd);
        } else if (attempt == 0) {
          host.log("waiting for etcd: " + failure.getMessage());
        }
        Thread.sleep(POLL);
      }
    }
  }

  /// Compares all keys at `revision`, and renews etcd's leases meanwhile.
  private static void check(
      EtcdCluster etcd, ShadowKeyspace keyspace, long revision, ShadowHost host)
      throws InterruptedException {
    requireTwoStores(etcd, keyspace);
    host.log("comparing all keys at revision " + revision);
    var renewal = new EtcdKeepAlive(etcd);
    renewal.renewDue();
    var renewing = Thread.ofVirtual().start(renewal::renewUntilInterrupted);
    try {
      new ResponseComparison(
              etcd,
              keyspace,
              text -> {
                throw refusal("etcd is not a copy of the keyspace: %s. %s", text, WayBack.REMEDY);
              })
          .compareAll(() -> revision);
    } catch (RevisionReads.Compacted meanwhile) {
      throw refusal(
          "the keyspace has compacted the revision %d meanwhile. %s", revision, WayBack.REMEDY);
    } finally {
      renewing.interrupt();
    }
  }
}
