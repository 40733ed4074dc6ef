package io.concordkv.cli.shadow;

import io.concordkv.cli.print.ShownText;
import io.concordkv.cli.source.EtcdCluster;
import io.concordkv.cli.source.MigrationLog;
import io.concordkv.cli.source.RevisionReads;
import io.concordkv.client.ClientException;
import io.concordkv.node.command.ShadowMode;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.v1.ShadowReport;
import io.concordkv.proto.v1.ShadowReport.Phase;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "reverse",
    description = {
      "Replicate the selected keyspace to an etcd, so that you can roll back",
      "That etcd must have an earlier state of the keyspace, and no other clients. The command",
      "waits for it, and runs until you stop it."
    })
final class ReverseShadowCommand extends FollowerCommand {
  private static final Duration POLL = Duration.ofMillis(250);

  @Option(names = "--yes", description = "skip the confirmation prompt")
  private boolean yes;

  @Override
  ShadowReport begin(EtcdCluster etcd, ShadowKeyspace keyspace, MigrationLog log)
      throws InterruptedException, IOException {
    var status = keyspace.status();
    var known = status.getReport();
    boolean exists = status.getVersion() != 0;
    if (exists && !known.getReversed() && known.getPhase() != Phase.SWITCHED) {
      throw refusal("the keyspace still follows etcd: run `concord shadow switch` first");
    } else if (exists && known.getReversed() && known.getPhase() == Phase.SWITCHED) {
      return known;
    }
    if (!yes) {
      requireConsent(
          "This writes all changes of the keyspace to the etcd at %s, and lifts its fence. No client may reach it."
              .formatted(String.join(",", etcd.endpoints())));
    }
    var header = await(etcd, log);
    boolean works = exists && known.getReversed() && known.getOpenDifferences() == 0;
    if (works && header.getClusterId() == known.getEtcdCluster()) {
      return known;
    } else if (works) {
      throw refusal(
          "the etcd at %s is the copy of this keyspace: `concord shadow stop` ends that",
          String.join(",", known.getEtcdEndpointsList()));
    }
    if (!known.getReversed()
        && !Collections.disjoint(etcd.endpoints(), known.getEtcdEndpointsList())
        && !EtcdFence.active(etcd, known.getId()).isEmpty()) {
      throw refusal(
          "this is the fenced etcd at its old addresses. Without the fence, a client that has stayed there could write. Restart its members with other client URLs");
    }
    var report = newReport(etcd, header.getClusterId());
    check(etcd, keyspace, header.getRevision(), known.getId(), log);
    report
        .setReversed(true)
        .setPhase(Phase.FOLLOWING)
        .setBases(1)
        .setFollowingSinceMillis(System.currentTimeMillis())
        .setEtcdRevision(header.getRevision());
    var begun =
        keyspace.update(edit -> {
          edit.owner = 0;
          edit.copiesUsers = false;
          edit.report.clear().mergeFrom(report.build());
          return edit.mode == ShadowMode.OPEN
              && edit.before.getReport().getStartedMillis() == known.getStartedMillis();
        });
    if (!begun.getReport().getReversed()
        || begun.getReport().getEtcdCluster() != header.getClusterId()) {
      throw refusal("another command has changed the shadow: see `concord shadow status`");
    }
    log.line("etcd follows the keyspace from revision " + header.getRevision());
    return begun.getReport();
  }

  /// The leases of a restored etcd expire soon after its start, so this command may start first.
  private static ResponseHeader await(EtcdCluster etcd, MigrationLog log)
      throws InterruptedException {
    for (int attempt = 0; ; attempt++) {
      try {
        var _ = etcd.header();
        return identify(etcd);
      } catch (ClientException failure) {
        if (failure instanceof ClientException.Rejected rejected && !rejected.isTemporary()) {
          return identify(etcd);
        } else if (attempt == 0) {
          log.line(ShownText.of("waiting for etcd: " + failure.getMessage()));
        }
        Thread.sleep(POLL);
      }
    }
  }

  /// Changes nothing in etcd but the times of leases, unless it equals the keyspace at `revision`.
  private static void check(
      EtcdCluster etcd, ShadowKeyspace keyspace, long revision, int shadow, MigrationLog log)
      throws InterruptedException {
    var status = keyspace.status();
    var remedy = "Restore a new `concord snapshot save` into it";
    if (revision > status.getRevision() || revision < status.getCompactRevision()) {
      throw refusal(
          "etcd has the revision %d, and the keyspace the revisions %d to %d. %s",
          revision, Math.max(1, status.getCompactRevision()), status.getRevision(), remedy);
    } else if (EtcdFence.hasOtherAlarm(etcd, shadow)) {
      throw refusal("etcd has an alarm CORRUPT that is not the fence of this shadow");
    }
    requireTwoStores(etcd, keyspace);
    log.line("comparing all keys at revision " + revision);
    var renewal = new EtcdKeepAlive(etcd);
    renewal.renewAll();
    var renewing = Thread.ofVirtual().start(renewal::renewUntilInterrupted);
    try {
      new ResponseComparison(
              etcd,
              keyspace,
              text -> {
                throw refusal("etcd is not a copy of the keyspace: %s. %s", text, remedy);
              })
          .compareAll(() -> revision);
    } catch (RevisionReads.Compacted meanwhile) {
      throw refusal("the keyspace has compacted the revision %d meanwhile. %s", revision, remedy);
    } finally {
      renewing.interrupt();
    }
    EtcdFence.active(etcd, shadow).forEach(EtcdFence::lift);
  }
}
