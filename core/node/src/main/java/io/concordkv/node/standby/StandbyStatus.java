package io.concordkv.node.standby;

import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.command.StoredNames;
import io.concordkv.node.journal.PairRole;
import java.util.List;

/// The state of a cluster in standby replication.
///
/// @param generation counts the changes of the primary
/// @param peer the name of the other cluster, or empty if there is none
/// @param silentMillis the time since its last response, or -1 if it has not responded to this
///   leader
/// @param fenceMillis the fence that the primary obeys, or 0 if there is none
/// @param complete whether a standby has its first complete copy
/// @param lagMillis the age of the newest state of the primary that a standby has, or -1 if it is
///   unknown
/// @param problem the reason why the copy or a change of roles is stuck, or why a new cluster
///   waits. It is empty if there is none
/// @param shards those of a standby
public record StandbyStatus(
    PairRole role,
    long generation,
    String peer,
    long silentMillis,
    long fenceMillis,
    boolean complete,
    long lagMillis,
    String problem,
    List<Shard> shards) {
  /// Whether a new cluster serves nobody, because another one may have its data.
  public boolean isWaiting() {
    return role == PairRole.ALONE && !problem.isEmpty();
  }

  /// @param id its id in this cluster
  /// @param revision the least revision that a failover keeps, or 0 if the shard has no copy yet
  /// @param missing the number of records that it lacks, by the last report of the primary
  public record Shard(String keyspace, long id, long revision, long missing) {}

  void write(ByteWriter out) {
    out.text(role.name()).varint(generation).text(peer).varint(silentMillis).varint(fenceMillis);
    out.flag(complete).varint(lagMillis).text(problem);
    out.list(
        shards,
        (w, each) ->
            w.text(each.keyspace).varint(each.id).varint(each.revision).varint(each.missing));
  }

  static StandbyStatus read(ByteReader in) {
    return new StandbyStatus(
        StoredNames.read(PairRole.values(), in),
        in.varint(),
        in.text(),
        in.varint(),
        in.varint(),
        in.flag(),
        in.varint(),
        in.text(),
        in.list(each -> new Shard(each.text(), each.varint(), each.varint(), each.varint())));
  }
}
