package io.concordkv.inspection.load;

import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.Alarm;
import io.concordkv.node.command.MemberType;
import io.concordkv.proto.v1.ClusterEvent;
import io.concordkv.proto.v1.ClusterEvent.Kind;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Derives events from successive views of a member, so that the node needs no hooks for them. A
/// change that is undone before the next view has no event. One thread calls it.
final class ClusterChanges {
  private static final int MAX_DAMAGE_CHARS = 200;
  private static final int MAX_REMOVED = 100;

  /// Successive views without a leader of the cluster that no ordinary election explains.
  private static final int VIEWS_WITHOUT_QUORUM = 5;

  /// The knowledge of a member at one moment.
  ///
  /// @param names of all members of the cluster; empty for a member that has never run
  /// @param connected the other members with a peer connection
  /// @param shards its replicas, by id
  record View(
      Map<Long, String> names,
      Set<Long> connected,
      Set<String> keyspaces,
      Map<Long, ShardFacts> shards) {}

  private final long self;
  private final Consumer<ClusterEvent.Builder> events;
  private final Set<Long> lost = new HashSet<>();

  /// The shards that have had no leader for one view. A transfer of leadership is no outage.
  private final Set<Long> electing = new HashSet<>();

  /// The names of the latest removed members, the oldest first.
  private final LinkedHashMap<Long, String> removed = new LinkedHashMap<>();

  private Map<Long, String> names = Map.of();

  private @Nullable View last;
  private int leaderlessViews;

  ClusterChanges(long self, Consumer<ClusterEvent.Builder> events) {
    this.self = self;
    this.events = events;
  }

  void see(View now) {
    var before = last;
    last = now;
    names = now.names();
    if (before == null) {
      events.accept(event(Kind.MEMBER, self, "Member " + name(self) + " has started."));
      var cluster = now.shards().get(ShardMap.DEFAULT_SHARD);
      if (cluster != null && cluster.leader() != 0) {
        events.accept(
            election(cluster, "keyspace " + cluster.keyspace())
                .setKeyspace(cluster.keyspace())
                .setShard(ShardMap.DEFAULT_SHARD));
      }
      return;
    }
    eachNew(names.keySet(), before.names().keySet(), id -> removed.put(id, before.names().get(id)));
    while (removed.size() > MAX_REMOVED) {
      var _ = removed.pollFirstEntry();
    }
    names.forEach((member, name) -> {
      if (member != self && !name.isEmpty() && before.names().getOrDefault(member, "").isEmpty()) {
        firstStart(member, name);
      }
    });
    lost.retainAll(now.names().keySet());
    electing.retainAll(now.shards().keySet());
    eachNew(
        now.connected(),
        before.connected(),
        member -> {
          if (now.names().containsKey(member) && lost.add(member)) {
            var text = "The connection to " + name(member) + " is lost.";
            events.accept(event(Kind.MEMBER, member, text).setWarning(true));
          }
        });
    eachNew(
        before.connected(),
        now.connected(),
        member -> {
          if (lost.remove(member)) {
            events.accept(event(Kind.MEMBER, member, name(member) + " is connected again."));
          }
        });
    eachNew(before.keyspaces(), now.keyspaces(), name -> keyspace(name, true));
    eachNew(now.keyspaces(), before.keyspaces(), name -> keyspace(name, false));
    now.shards()
        .forEach((id, facts) -> {
          var earlier = before.shards().get(id);
          if (earlier != null && (!earlier.equals(facts) || electing.contains(id))) {
            shard(id, earlier, facts);
          }
        });
    var cluster = now.shards().get(ShardMap.DEFAULT_SHARD);
    if (cluster != null) {
      quorum(cluster, now.connected());
    }
  }

  private void firstStart(long member, String name) {
    var text =
        removed.reversed().entrySet().stream()
            .filter(each -> each.getValue().equals(name))
            .findFirst()
            .map(each -> ", and replaces the removed member %x.".formatted(each.getKey()))
            .orElse(".");
    events.accept(event(Kind.MEMBER, member, "The new member " + name + " has started" + text));
  }

  private void quorum(ShardFacts cluster, Set<Long> connected) {
    if (cluster.leader() != 0) {
      if (leaderlessViews >= VIEWS_WITHOUT_QUORUM) {
        events.accept(event(Kind.ELECTION, 0, "The cluster has a quorum again."));
      }
      leaderlessViews = 0;
    } else if (++leaderlessViews == VIEWS_WITHOUT_QUORUM) {
      var missing =
          cluster.members().entrySet().stream()
              .filter(each -> each.getValue() != MemberType.LEARNER)
              .map(Map.Entry::getKey)
              .filter(member -> member != self && !connected.contains(member))
              .map(this::name)
              .sorted()
              .toList();
      var text =
          "The cluster has no quorum as seen from %s. Unreachable voters: %s."
              .formatted(name(self), missing.isEmpty() ? "none" : String.join(", ", missing));
      events.accept(event(Kind.ELECTION, 0, text).setWarning(true));
    }
  }

  private ClusterEvent.Builder election(ShardFacts shard, String subject) {
    var text = name(shard.leader()) + " leads " + subject + " in term " + shard.term() + ".";
    return event(Kind.ELECTION, shard.leader(), text);
  }

  /// A name with a tilde belongs to a copy in progress, or to the keyspace that it has replaced.
  private void keyspace(String stored, boolean created) {
    boolean replaced = created && stored.contains("~replaced-");
    if (replaced || !stored.contains("~")) {
      var name = stored.replaceFirst("~.*", "");
      var verb =
          replaced ? "replaced, and has lost its former contents" : created ? "created" : "dropped";
      events.accept(
          event(Kind.KEYSPACE, 0, "Keyspace " + name + " was " + verb + ".").setKeyspace(name));
    }
  }

  private void shard(long id, ShardFacts before, ShardFacts now) {
    var subject = (now.sharded() ? "shard " + id + " of " : "keyspace ") + now.keyspace();
    Consumer<ClusterEvent.Builder> out =
        event -> events.accept(event.setKeyspace(now.keyspace()).setShard(id));
    boolean wasElecting = electing.remove(id);
    if (now.leader() != 0 && (now.leader() != before.leader() || now.term() != before.term())) {
      out.accept(election(now, subject));
    } else if (now.leader() == 0 && before.leader() != 0) {
      electing.add(id);
    } else if (now.leader() == 0 && wasElecting) {
      out.accept(
          event(Kind.ELECTION, 0, "No leader is known for " + subject + ".").setWarning(true));
    }
    if (now.compactRevision() > before.compactRevision()) {
      var text = "The history of " + subject + " is compacted to revision " + now.compactRevision();
      out.accept(event(Kind.COMPACTION, 0, text + "."));
    }
    // A new replica replays the changes before its own admission.
    if (before.members().containsKey(self)) {
      members(
          id == ShardMap.DEFAULT_SHARD ? "the cluster" : subject,
          before.members(),
          now.members(),
          out);
    }
    eachNew(
        before.alarms(),
        now.alarms(),
        alarm -> out.accept(alarm(alarm, subject, "raised").setWarning(true)));
    eachNew(now.alarms(), before.alarms(), alarm -> out.accept(alarm(alarm, subject, "disarmed")));
    var replica = " of " + subject + " on " + name(self);
    if (before.damages().isEmpty() && !now.damages().isEmpty()) {
      var damage = now.damages().getFirst();
      var cause = damage.substring(0, Math.min(damage.length(), MAX_DAMAGE_CHARS));
      out.accept(
          event(Kind.REPAIR, self, "Data" + replica + " is damaged: " + cause).setWarning(true));
    } else if (!before.damages().isEmpty() && now.damages().isEmpty()) {
      out.accept(event(Kind.REPAIR, self, "The data" + replica + " is repaired."));
    }
  }

  private void members(
      String subject,
      Map<Long, MemberType> before,
      Map<Long, MemberType> now,
      Consumer<ClusterEvent.Builder> out) {
    now.forEach((member, type) -> {
      if (before.get(member) != type) {
        var role = type.name().toLowerCase(Locale.ROOT);
        var text =
            before.containsKey(member)
                ? " has become a " + role + " of " + subject
                : " has joined " + subject + " as a " + role;
        out.accept(event(Kind.MOVE, member, name(member) + text + "."));
      }
    });
    eachNew(
        now.keySet(),
        before.keySet(),
        member ->
            out.accept(event(Kind.MOVE, member, name(member) + " has left " + subject + ".")));
  }

  private ClusterEvent.Builder alarm(Alarm alarm, String subject, String verb) {
    var on = alarm.member() == 0 ? "" : " on " + name(alarm.member());
    var text = "The alarm " + alarm.typeName() + " of " + subject + on + " is " + verb + ".";
    return event(Kind.ALARM, alarm.member(), text);
  }

  private static <T> void eachNew(Collection<T> known, Collection<T> all, Consumer<T> action) {
    all.stream().filter(each -> !known.contains(each)).forEach(action);
  }

  private String name(long member) {
    var name = names.getOrDefault(member, removed.getOrDefault(member, ""));
    if (name.isEmpty()) {
      return Long.toHexString(member);
    }
    return names.containsKey(member) ? name : name + " (removed)";
  }

  private static ClusterEvent.Builder event(Kind kind, long member, String message) {
    return ClusterEvent.newBuilder().setKind(kind).setMember(member).setMessage(message);
  }
}
