package io.concordkv.node.table;

import io.concordkv.base.ErrorCode;
import io.concordkv.base.text.NetworkUrl;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.raft.Configuration;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// The members of the shard according to the log, in unsigned order of id, and the removed ids. The
/// default shard never uses them again; a node may return to another shard. A removed member is
/// still needed until a majority of the remaining members certainly knows about the removal: a
/// member without that knowledge may need its vote.
///
/// Invariant: the members and their types are those of the configuration.
public final class MemberTable implements ReplicatedTable<Command.Membership> {
  private final TreeMap<Long, Member> byId = new TreeMap<>(Long::compareUnsigned);
  private final TreeSet<Long> needed = new TreeSet<>(Long::compareUnsigned);
  private final TreeSet<Long> released = new TreeSet<>(Long::compareUnsigned);

  MemberTable() {}

  @Override
  public Class<Command.Membership> commands() {
    return Command.Membership.class;
  }

  @Override
  public ClusterFeature feature() {
    return ClusterFeature.BASE;
  }

  @Override
  public void reset(WriteBatch batch) {
    byId.keySet().forEach(id -> batch.delete(ShardKeys.member(id)));
    needed.forEach(id -> batch.delete(ShardKeys.removed(id)));
    released.forEach(id -> batch.delete(ShardKeys.removed(id)));
    clear();
  }

  @Override
  public void load(Engine engine) {
    clear();
    try (var cursor = engine.scan(ShardKeys.ALL_MEMBERS, Order.ASCENDING)) {
      while (cursor.next()) {
        var member = ShardKeys.decodeMember(cursor.value());
        byId.put(member.id(), member);
      }
    }
    try (var cursor = engine.scan(ShardKeys.ALL_REMOVED, Order.ASCENDING)) {
      while (cursor.next()) {
        boolean isNeeded = cursor.value().equals(ShardKeys.NEEDED);
        (isNeeded ? needed : released).add(ShardKeys.removedId(cursor.key()));
      }
    }
  }

  private void clear() {
    byId.clear();
    needed.clear();
    released.clear();
  }

  @Override
  public @Nullable ErrorCode apply(
      Command.Membership command, Principal by, long index, WriteBatch batch) {
    switch (command) {
      case Command.Found(var founders) ->
          founders.forEach(each ->
              put(Member.unstarted(each.member(), each.peerUrls(), MemberType.VOTER), batch));
      case Command.AddMember(var id, var urls, var type) -> {
        if (released.remove(id)) {
          batch.delete(ShardKeys.removed(id));
        }
        put(Member.unstarted(id, urls, type), batch);
      }
      case Command.Publish said -> publish(said, batch);
      case Command.RemoveMember(var id) -> remove(id, batch);
      case Command.ReleaseMembers(var ids) -> ids.forEach(id -> release(id, batch));
      case Command.ReplaceMembers(var successions) -> {
        for (var each : successions) {
          if (!each.promotes()) {
            put(Member.unstarted(each.successor(), each.peerUrls(), MemberType.VOTER), batch);
          }
        }
        // The configuration removes members and changes their types, so there is nothing to do
        // here.
      }
      case Command.PromoteMember _, Command.Recover _ -> {
        // The configuration has all of the change.
      }
      case Command.UpdateMember(var id, var urls) -> {
        return update(id, urls, batch);
      }
    }
    return null;
  }

  /// Updates the table to a configuration that took effect.
  void follow(Configuration configuration, WriteBatch batch) {
    var members = configuration.members();
    for (var member : all()) {
      var type = memberType(configuration, member.id());
      if (!members.contains(member.id())) {
        remove(member.id(), batch);
      } else if (member.type() != type) {
        put(member.with(type), batch);
      }
    }
  }

  private static MemberType memberType(Configuration configuration, long id) {
    return configuration.witnesses().contains(id)
        ? MemberType.WITNESS
        : configuration.votes(id) ? MemberType.VOTER : MemberType.LEARNER;
  }

  /// Stores the published values of a member. Ignores ids that are not members.
  private void publish(Command.Publish said, WriteBatch batch) {
    var known = byId.get(said.member());
    if (known != null) {
      put(
          new Member(
              known.id(),
              said.name(),
              known.peerUrls(),
              said.clientUrls(),
              known.type(),
              said.directoryId()),
          batch);
    }
  }

  public @Nullable Member get(long id) {
    return byId.get(id);
  }

  public List<Member> all() {
    return List.copyOf(byId.values());
  }

  /// The removed members that are still needed.
  public List<Long> needed() {
    return List.copyOf(needed);
  }

  /// The removed members that are no longer needed.
  public List<Long> released() {
    return List.copyOf(released);
  }

  public boolean wasRemoved(long id) {
    return needed.contains(id) || released.contains(id);
  }

  public boolean wasReleased(long id) {
    return released.contains(id);
  }

  /// Whether another member than `id` is at one of `urls`, in any spelling.
  public boolean taken(List<String> urls, long id) {
    var places = urls.stream().map(NetworkUrl::placeOf).toList();
    return byId.values().stream()
        .filter(member -> member.id() != id)
        .flatMap(member -> member.peerUrls().stream())
        .anyMatch(url -> places.contains(NetworkUrl.placeOf(url)));
  }

  /// Whether another member than `id` has one of `urls`, in the same spelling. All members must
  /// apply a command alike, so this rule never changes.
  private boolean takenLiterally(List<String> urls, long id) {
    return byId.values().stream()
        .anyMatch(
            member -> member.id() != id && member.peerUrls().stream().anyMatch(urls::contains));
  }

  private @Nullable ErrorCode update(long id, List<String> urls, WriteBatch batch) {
    var known = byId.get(id);
    if (known == null) {
      return ErrorCode.MEMBER_NOT_FOUND;
    }
    if (takenLiterally(urls, id)) {
      return ErrorCode.PEER_URL_EXISTS;
    }
    put(
        new Member(id, known.name(), urls, known.clientUrls(), known.type(), known.directoryId()),
        batch);
    return null;
  }

  void put(Member member, WriteBatch batch) {
    byId.put(member.id(), member);
    batch.put(ShardKeys.member(member.id()), ShardKeys.encode(member));
  }

  private void remove(long id, WriteBatch batch) {
    if (byId.remove(id) != null) {
      batch.delete(ShardKeys.member(id));
      needed.add(id);
      batch.put(ShardKeys.removed(id), ShardKeys.NEEDED);
    }
  }

  private void release(long id, WriteBatch batch) {
    if (needed.remove(id)) {
      released.add(id);
      batch.put(ShardKeys.removed(id), ShardKeys.RELEASED);
    }
  }
}
