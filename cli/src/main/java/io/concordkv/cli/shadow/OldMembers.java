package io.concordkv.cli.shadow;

import io.concordkv.cli.source.ConcurrentCalls;
import io.concordkv.cli.source.EtcdCluster;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Endpoint;
import io.concordkv.proto.v1.ShadowReport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.concurrent.ConcurrentSkipListSet;

/// Watches the members of a fenced etcd until they have stopped. They still serve reads, watches
/// and renewals of leases, so their clients would not notice the switch.
final class OldMembers {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);
  private static final Duration SILENCE = Duration.ofSeconds(30);
  private static final Duration POLL = Duration.ofMillis(500);

  private final ShadowParts parts;
  private final ShadowReport switched;
  private long answeredNanos = System.nanoTime();
  private boolean reportedWrite;
  private boolean reportedUsers;

  /// Whether etcd may have changed while no follower ran.
  private boolean unwatched;

  OldMembers(ShadowParts parts, boolean unwatched) {
    this.unwatched = unwatched;
    this.parts = parts;
    switched = parts.term().known().getReport();
  }

  /// Notes the addresses at which the members answer, before a switch.
  static void survey(ShadowParts parts) throws InterruptedException {
    var etcd = parts.etcd();
    var statuses = etcd.statuses().values();
    var addresses =
        new LinkedHashSet<>(etcd.options().endpoints().stream().map(Endpoint::text).toList());
    var unchecked = new ArrayList<String>();
    long cluster = parts.term().figures().getEtcdCluster();
    for (var member : etcd.client().cluster().members(false).getMembersList()) {
      if (statuses.stream().noneMatch(each -> each.getHeader().getMemberId() == member.getID())) {
        var found =
            member.getClientURLsList().stream()
                .filter(url -> probe(etcd, url, cluster) == State.RUNNING);
        found.findFirst().ifPresentOrElse(addresses::add, () -> unchecked.add(member.getName()));
      }
    }
    parts
        .term()
        .edit(report ->
            report
                .clearMemberAddresses()
                .addAllMemberAddresses(addresses)
                .clearUncheckedMembers()
                .addAllUncheckedMembers(unchecked));
  }

  private enum State {
    RUNNING,
    /// The machine refuses connections, its name is gone, or another store has the address.
    STOPPED,
    /// It may be frozen, cut off from the follower, or switched off.
    SILENT
  }

  /// Asks without a password, since another program may have the address now. In doubt, it is etcd.
  private static State probe(EtcdCluster etcd, String address, long cluster) {
    var endpoint = Endpoint.parse(address);
    var options =
        new ClientOptions(List.of(endpoint), TIMEOUT, TIMEOUT).withTls(etcd.options().tls());
    try (var client = ConcordClient.open(options)) {
      long found = client.maintenance().status(endpoint).getHeader().getClusterId();
      return found == cluster ? State.RUNNING : State.STOPPED;
    } catch (ClientException.Unreachable failure) {
      var reason = failure.failures().getFirst().reason();
      return reason.startsWith("connection refused") || reason.startsWith("unknown host")
          ? State.STOPPED
          : State.SILENT;
    } catch (ClientException failure) {
      return failure instanceof ClientException.Rejected rejected && !rejected.isConnectionLost()
          ? State.RUNNING
          : State.SILENT;
    }
  }

  /// Reports the members that may still run. Returns true when there is none. A member that stays
  /// silent counts as unchecked.
  boolean haveStopped() throws InterruptedException {
    var running = new ConcurrentSkipListSet<String>();
    var silent = new ConcurrentSkipListSet<String>();
    ConcurrentCalls.forEach(
        switched.getMemberAddressesList(),
        address -> {
          var state = probe(parts.etcd(), address, switched.getEtcdCluster());
          if (state != State.STOPPED) {
            (state == State.RUNNING ? running : silent).add(address);
          }
        });
    if (!running.isEmpty()) {
      answeredNanos = System.nanoTime();
    }
    if (running.size() > switched.getMemberAddressesCount() / 2) {
      checkUnchanged();
    }
    if (System.nanoTime() - answeredNanos < SILENCE.toNanos()) {
      running.addAll(silent);
    }
    if (running.isEmpty()) {
      silent.addAll(unwatched ? switched.getMemberAddressesList() : List.of());
      silent.removeAll(parts.term().figures().getUncheckedMembersList());
      parts.term().edit(report -> report.addAllUncheckedMembers(silent));
    }
    var _ =
        parts
            .term()
            .update(edit -> {
              edit.report.clearRunningMembers().addAllRunningMembers(running);
              return edit.phase() == ShadowReport.Phase.SWITCHED;
            });
    Thread.sleep(running.isEmpty() ? Duration.ZERO : POLL);
    return running.isEmpty();
  }

  /// Somebody may disarm the alarm, and the fence does not stop changes of users.
  private void checkUnchanged() {
    try {
      var header = parts.etcd().header();
      if (header.getClusterId() != switched.getEtcdCluster()) {
        return;
      } else if (!reportedWrite && header.getRevision() > switched.getSwitchedRevision()) {
        reportedWrite = true;
        parts
            .term()
            .difference(
                "etcd has accepted changes after the switch, from revision %d on. Its fence was lifted, and the keyspace lacks them"
                    .formatted(switched.getSwitchedRevision() + 1));
      }
      unwatched = false;
      if (!reportedUsers
          && parts.term().known().getCopiesUsers()
          && !new UserCopy(parts).stamp().text().equals(switched.getEtcdUsers())) {
        reportedUsers = true;
        parts.term().difference("the users of etcd have changed after the switch");
      }
    } catch (ClientException stopping) {
      // Its members are being stopped.
    }
  }
}
