package io.concordkv.sim.operator;

import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.backup.repository.Repository;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.backup.schedule.BackupSchedule;
import io.concordkv.backup.store.BackupException;
import io.concordkv.base.ConcordException;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.auth.PasswordHash;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.standby.Standby;
import io.concordkv.node.standby.StandbyStatus;
import io.concordkv.sim.standby.SimSite;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/// Sends commands with random options to one cluster, and tells the checks about their effects.
final class SiteOperator {
  private static final List<String> NAMES = List.of("default", "a", "wide");
  private static final KeyspaceSettings SETTINGS =
      KeyspaceSettings.DEFAULT.withFlushBytes(32 << 10).withTransactions(true);
  private static final int MAX_SHARDS = 3;

  final OperatedCluster cluster;
  final BackupPromises promises;

  /// The time of this site's wipe, if the peer cluster has not detached since then. Otherwise 0.
  long rebuiltMillis;

  boolean wasProtected;
  private final RandomGenerator random;
  private final Consumer<String> story;

  SiteOperator(OperatedCluster cluster, RandomGenerator random, Consumer<String> story) {
    this.cluster = cluster;
    this.random = random;
    this.story = story;
    promises = new BackupPromises(cluster, random, story);
  }

  /// Returns false if the command was refused.
  boolean send(OperatorCommand command, SiteOperator peer) {
    try {
      switch (command) {
        case SAVE -> {
          long start = cluster.nowMillis();
          promises.saved(cluster.save(), start);
        }
        case SCHEDULE -> schedule();
        case UNSCHEDULE -> {
          cluster.<Boolean>ask(
              (node, reply) -> node.backups().unschedule(OperatedCluster.TARGET, reply));
          promises.unscheduled();
        }
        case PRUNE -> {
          long keep = told("keep", pick(List.of(0, 3000, 15_000)));
          promises.keeps(keep);
          cluster.prune(Duration.ofMillis(keep));
        }
        case RESTORE -> restore(random.nextInt(4) == 0 ? peer.cluster : cluster);
        case FOLLOW -> follow(peer.cluster);
        case DETACH -> {
          pair((standby, reply) -> standby.detach(Set.of(Standby.Consent.BOTH_WRITABLE), reply));
          rebuiltMillis = 0;
        }
        case SWITCHOVER -> pair(Standby::switchover);
        case FAILOVER -> failover(peer.cluster.site);
        case CREATE -> create(told("keyspace", pick(NAMES.subList(1, NAMES.size()))));
        case SPLIT -> {
          return split();
        }
        case DROP -> drop(told("keyspace", pick(NAMES.subList(1, NAMES.size()))));
        case ENABLE_USERS -> enableUsers();
        case RESTART -> {
          int size = cluster.site.nodes().size();
          cluster.site.crash(cluster.site.name + random.nextInt(size));
          cluster.until("the restart", () -> cluster.site.nodes().size() == size);
        }
        case WIPE -> wipe();
        case FAIL_TARGET -> cluster.target.fail(cluster.nowMillis());
        case HIDE_TARGET -> cluster.target.hide(cluster.nowMillis());
        case RETURN_TARGET -> {
          boolean away = cluster.target.isAway();
          cluster.target.bringBack(cluster.nowMillis());
          return away;
        }
      }
      return true;
    } catch (ConcordException | BackupException refused) {
      story.accept("  refused: " + refused.getMessage());
      return false;
    }
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private <T> T told(String option, T value) {
    story.accept("  " + option + ": " + value);
    return value;
  }

  private void schedule() {
    var schedule =
        told(
            "rules",
            new BackupSchedule(
                OperatedCluster.TARGET,
                pick(List.of(8000, 3_600_000, 3_600_000)),
                pick(List.of(1000, 15_000, 3_600_000, 3_600_000)),
                pick(List.of(0, 400, 400, 1000, 1000)),
                cluster.nowMillis(),
                0,
                false));
    cluster.<Boolean>ask(
        (node, reply) -> node.backups().schedule(schedule.name(), _ -> schedule, reply));
  }

  private void restore(OperatedCluster source) {
    long millis =
        random.nextBoolean() ? RestorePoint.LATEST : cluster.nowMillis() - random.nextInt(15_000);
    var point =
        RestorePoint.at(
            new Repository(source.target, null, byte[]::new).withSmallObjects(), "", millis);
    story.accept("  of " + source.site.name + " as of " + OperatorRun.shown(point.millis()));
    var scope =
        told(
            "scope",
            random.nextBoolean()
                ? RestoreDestination.Scope.REPLACE
                : pick(List.of(RestoreDestination.Scope.values())));
    boolean whole = scope == RestoreDestination.Scope.EMPTY_CLUSTER;
    var name = told("keyspace", pick(point.catalog().keyspaces()).name());
    var as = random.nextInt(4) == 0 ? told("as", pick(NAMES)) : name;
    cluster.restore(
        source.target,
        whole ? point : point.only(name, as),
        scope,
        told("bump", random.nextInt(4) > 0));
    cluster.timeline.replaces(each -> whole || each.equals(as));
    promises.inherited();
  }

  private void pair(BiConsumer<Standby, Reply<StandbyStatus>> command) {
    cluster.<StandbyStatus>ask((node, reply) -> command.accept(node.standby(), reply));
  }

  private void follow(OperatedCluster primary) {
    var fence = told("fence", Duration.ofSeconds(random.nextInt(3) == 0 ? 3 : 0));
    boolean discard = told("discard", random.nextInt(5) > 0);
    Set<Standby.Consent> consents = discard ? Set.of(Standby.Consent.DISCARD) : Set.of();
    pair((standby, reply) -> standby.follow(primary.site.name, fence, consents, reply));
    rebuiltMillis = 0;
    promises.inherited();
  }

  private void failover(SimSite primary) {
    boolean stops =
        told(
            "stops the primary",
            cluster.status().role().follows() && random.nextInt(4) > 0 && !primary.mute);
    if (stops) {
      primary.stop();
    }
    try {
      pair((standby, reply) -> standby.failover(stops, false, reply));
    } finally {
      primary.start();
    }
  }

  private void create(String name) {
    var hashed = KeyspaceDescriptor.Partitioning.hashed(KeyspaceDescriptor.HashInput.KEY, 0);
    cluster.timeline.replaces(name::equals);
    cluster.<ShardMap>ask((node, reply) -> {
      if (name.equals("wide")) {
        node.keyspaces().create(name, SETTINGS, hashed, random.nextInt(1, MAX_SHARDS), reply);
      } else {
        node.keyspaces().create(name, SETTINGS, reply);
      }
    });
  }

  private void drop(String name) {
    cluster.timeline.replaces(name::equals);
    cluster.<ShardMap>ask((node, reply) -> node.keyspaces().drop(name, reply));
  }

  private boolean split() {
    var shards = SimSite.shards(cluster.node(), "wide");
    if (shards.isEmpty() || shards.size() > MAX_SHARDS) {
      return false;
    }
    cluster.<ShardMap>ask((node, reply) -> node.splits().begin(pick(shards).id(), reply));
    return true;
  }

  private void enableUsers() {
    for (var change :
        List.of(
            new AuthChange.AddUser("root", PasswordHash.NONE, true),
            new AuthChange.AddRole("root"),
            new AuthChange.GrantRole("root", "root"),
            new AuthChange.Enable())) {
      cluster.<Boolean>ask((node, reply) ->
          node.defaultShard()
              .accounts()
              .change(change, Reply.ofCluster(_ -> reply.done(true), reply::failed)));
    }
  }

  private void wipe() {
    cluster.timeline.replaces(_ -> true);
    cluster.site.wipe();
    promises.wiped();
    wasProtected = false;
    rebuiltMillis = cluster.nowMillis();
    if (told("new repository", random.nextInt(3) == 0)) {
      cluster.target.replace(cluster.nowMillis());
    }
  }
}
