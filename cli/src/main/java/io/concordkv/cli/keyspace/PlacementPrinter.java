package io.concordkv.cli.keyspace;

import com.google.protobuf.Message;
import io.concordkv.cli.print.FieldsText;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.cli.print.ResultOutput;
import io.concordkv.cli.print.TextTable;
import io.concordkv.member.print.GoText;
import io.concordkv.member.print.JsonText;
import io.concordkv.proto.v1.BalanceResponse;
import io.concordkv.proto.v1.ListNodesResponse;
import io.concordkv.proto.v1.ListShardsResponse;
import io.concordkv.proto.v1.Move;
import io.concordkv.proto.v1.Node;
import io.concordkv.proto.v1.ShardState;
import java.util.List;
import java.util.stream.Collectors;

/// Prints members, shards and moves.
record PlacementPrinter(ResultOutput out, OutputFormat format) {
  void nodes(List<Node> nodes) {
    switch (format) {
      case JSON, PROTOBUF -> message(ListNodesResponse.newBuilder().addAllNodes(nodes).build());
      case FIELDS -> nodes.forEach(this::fields);
      case SIMPLE, TABLE -> {
        var table = new TextTable("id", "name", "state", "labels", "replicas", "leaders", "bytes");
        for (var node : nodes) {
          table.row(
              GoText.hexId(node.getId()),
              node.getName(),
              state(node),
              labels(node),
              node.getReplicas(),
              node.getLeaders(),
              node.getBytes());
        }
        table.print(out);
      }
    }
  }

  private void fields(Node node) {
    new FieldsText(out, false)
        .quoted("Name", node.getName())
        .unsigned("ID", node.getId())
        .quoted("State", state(node))
        .quoted("Labels", labels(node))
        .raw("Replicas", node.getReplicas())
        .raw("Leaders", node.getLeaders())
        .raw("Bytes", node.getBytes());
  }

  private static String state(Node node) {
    return (node.getDraining() ? "draining" : "accepting")
        + (node.getConnected() ? "" : ", silent");
  }

  private static String labels(Node node) {
    return node.getLabelsList().stream()
        .map(label -> label.getName() + "=" + label.getValue())
        .collect(Collectors.joining(","));
  }

  void shards(List<ShardState> shards, MemberNames names) {
    switch (format) {
      case JSON, PROTOBUF -> message(ListShardsResponse.newBuilder().addAllShards(shards).build());
      case FIELDS -> shards.forEach(this::fields);
      case SIMPLE, TABLE -> {
        var table =
            new TextTable("id", "keyspace", "leader", "members", "moves to", "bytes", "copies");
        for (var shard : shards) {
          table.row(
              Long.toUnsignedString(shard.getId()),
              shard.getKeyspace(),
              shard.getLeader() == 0 ? "none" : names.name(shard.getLeader()),
              names.names(shard.getMembersList()),
              shard.getSplitting() ? "two halves" : names.names(target(shard)),
              shard.getBytes(),
              copies(shard.getCopies(), shard.getWantedCopies()));
        }
        table.print(out);
      }
    }
  }

  private void fields(ShardState shard) {
    new FieldsText(out, false)
        .unsigned("Shard", shard.getId())
        .quoted("Keyspace", shard.getKeyspace())
        .unsigned("Leader", shard.getLeader())
        .quoted("Members", ids(shard.getMembersList()))
        .quoted("MovesTo", ids(target(shard)))
        .raw("Bytes", shard.getBytes())
        .raw("Copies", shard.getCopies())
        .raw("WantedCopies", shard.getWantedCopies());
  }

  /// Returns the text for the copies of a shard, which is empty if the wanted number is unknown.
  static String copies(int present, int wanted) {
    return wanted == 0 ? "" : present + " of " + wanted;
  }

  /// The wanted members, if they differ from the present ones.
  private static List<Long> target(ShardState shard) {
    var wanted = shard.getPlacementList();
    boolean same =
        wanted.isEmpty()
            || (wanted.size() == shard.getMembersCount()
                && wanted.containsAll(shard.getMembersList()));
    return same ? List.of() : wanted;
  }

  private static String ids(List<Long> members) {
    return members.stream().map(GoText::hexId).collect(Collectors.joining(","));
  }

  void moves(List<Move> moves, MemberNames names) {
    switch (format) {
      case JSON, PROTOBUF -> message(BalanceResponse.newBuilder().addAllMoves(moves).build());
      case SIMPLE, FIELDS, TABLE -> {
        var shown = format == OutputFormat.FIELDS ? new MemberNames(List.of()) : names;
        for (var move : moves) {
          var to =
              move.getLeader() == 0
                  ? "moves to " + shown.names(move.getPlacementList())
                  : "gets the leader " + shown.name(move.getLeader());
          out.line("Shard " + Long.toUnsignedString(move.getShard()) + " " + to);
        }
      }
    }
  }

  void message(Message message) {
    if (format == OutputFormat.JSON) {
      out.line(JsonText.of(message));
    } else {
      out.bytes(message.toByteString());
    }
  }
}
