package io.concordkv.node.placement;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.transport.Frame;
import java.util.List;
import java.util.stream.IntStream;

/// A node's report of its replicas and their load, for the placement. The format is
/// docs/formats/node-frames.md.
///
/// @param version the version of the shard map that the node follows
/// @param priority the priority of the node in elections
/// @param unreached the members to which it has no connection
public record LoadReport(long version, List<Replica> replicas, int priority, List<Long> unreached) {

  /// A replica on the node that reports.
  ///
  /// @param term the term of its Raft group
  /// @param leads whether it leads the group
  /// @param bytes the stored data
  /// @param entries the number of applied log entries since the start of the shard
  /// @param commits the number of committed transactions that other shards have still to apply.
  ///   Only members of 1.2 read it
  /// @param voters the nodes whose votes the group may need, as far as the replica knows
  /// @param reads the number of reads since the replica started
  public record Replica(
      long shard,
      long term,
      boolean leads,
      long bytes,
      long entries,
      long commits,
      List<Long> voters,
      ShardQuota quota,
      long reads) {
    public Replica {
      voters = List.copyOf(voters);
    }

    private Replica with(ShardQuota other, long readCount) {
      return new Replica(shard, term, leads, bytes, entries, commits, voters, other, readCount);
    }
  }

  public LoadReport {
    replicas = List.copyOf(replicas);
    unreached = List.copyOf(unreached);
  }

  public LoadReport withPriority(int priority) {
    return new LoadReport(version, replicas, priority, unreached);
  }

  public LoadReport withUnreached(List<Long> members) {
    return new LoadReport(version, replicas, priority, members);
  }

  public static Frame question() {
    return FrameKind.LOAD.frame(1, Bytes.EMPTY);
  }

  public Frame frame() {
    var payload =
        new ByteWriter()
            .varint(version)
            .list(
                replicas,
                (out, each) ->
                    out.u64(each.shard)
                        .varint(each.term)
                        .flag(each.leads)
                        .varint(each.bytes)
                        .varint(each.entries)
                        .varint(each.commits)
                        .list(each.voters, ByteWriter::u64))
            .u8(priority)
            .list(
                replicas,
                (out, each) ->
                    out.varint(each.quota.bytes()).list(each.quota.alarms(), ByteWriter::u32))
            .list(unreached, ByteWriter::u64)
            .list(replicas, (out, each) -> out.varint(each.reads));
    return FrameKind.LOAD.frame(1, payload.finish());
  }

  public static LoadReport read(Bytes payload) {
    var in = new ByteReader(payload);
    long version = in.varint();
    var replicas =
        in.list(each ->
            new Replica(
                each.u64(),
                each.varint(),
                each.flag(),
                each.varint(),
                each.varint(),
                each.varint(),
                each.list(ByteReader::u64),
                ShardQuota.NONE,
                0));
    int priority = in.u8();
    var quotas = in.list(each -> new ShardQuota(each.varint(), each.list(ByteReader::u32)));
    var unreached = in.list(ByteReader::u64);
    var reads = in.list(ByteReader::varint);
    return new LoadReport(
        version,
        IntStream.range(0, replicas.size())
            .mapToObj(i -> replicas.get(i).with(quotas.get(i), reads.get(i)))
            .toList(),
        priority,
        unreached);
  }
}
