package io.concordkv.cli.keyspace;

import io.concordkv.cli.print.OutputFormat;
import io.concordkv.proto.v1.BalanceRequest.Strategy;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Lists and moves the shards of keyspaces.
@Command(
    name = "shard",
    description = "List, move and balance the replicas of keyspaces",
    subcommands = {
      ShardCommand.ListAll.class,
      ShardCommand.MoveReplica.class,
      ShardCommand.Balance.class
    })
public final class ShardCommand {
  @Command(name = "list", description = "List all shards with their members and leaders")
  static final class ListAll extends OfPlacement {
    @Override
    public void run() {
      requireNoArguments();
      var shards = placement().shards();
      placementPrinter().shards(shards, names());
      warnOfTooFewCopies(shards);
    }
  }

  @Command(name = "move", description = "Move a replica during service: SHARD FROM TO")
  static final class MoveReplica extends OfPlacement {
    @Override
    public void run() {
      if (arguments.size() != 3) {
        throw badArguments("a shard and two members are needed: SHARD FROM TO");
      }
      placement().move(shard(), member(arguments.get(1)), member(arguments.get(2)));
      tell("Shard " + shard() + " moves to " + arguments.get(2));
    }

    private long shard() {
      try {
        return Long.parseUnsignedLong(arguments.getFirst());
      } catch (NumberFormatException _) {
        throw badArguments(
            "\"" + arguments.getFirst() + "\" is no id: concord shard list prints the ids");
      }
    }
  }

  @Command(
      name = "balance",
      description = "Begin a few moves that balance the members, and print them")
  static final class Balance extends OfPlacement {
    @Option(
        names = "--by",
        paramLabel = "load|count|bytes",
        description = "load: stored data and written entries; count: replicas; bytes: stored data")
    private Strategy strategy = Strategy.LOAD;

    @Override
    public void run() {
      requireNoArguments();
      var moves = placement().balance(strategy);
      if (moves.isEmpty() && format() == OutputFormat.SIMPLE) {
        out().line("All members are balanced");
      } else {
        placementPrinter().moves(moves, names());
      }
    }
  }
}
