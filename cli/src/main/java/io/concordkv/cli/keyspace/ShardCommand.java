package io.concordkv.cli.keyspace;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.node.transaction.Transactions;
import io.concordkv.proto.v1.BalanceRequest.Strategy;
import io.concordkv.proto.v1.ShardState;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Lists, moves and splits the shards of keyspaces.
@Command(
    name = "shard",
    description = "List, move, split and balance the shards of keyspaces",
    subcommands = {
      ShardCommand.ListAll.class,
      ShardCommand.MoveReplica.class,
      ShardCommand.Split.class,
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

  @Command(name = "move", description = "Move a replica online: SHARD FROM TO")
  static final class MoveReplica extends OfPlacement {
    @Override
    public void run() {
      if (arguments.size() != 3) {
        throw badArguments("a shard and two members are needed: SHARD FROM TO");
      }
      placement().move(shard(), member(arguments.get(1)), member(arguments.get(2)));
      tell("Shard " + shard() + " moves to " + arguments.get(2));
    }
  }

  @Command(name = "split", description = "Split a shard in two, online: SHARD")
  static final class Split extends OfPlacement {
    @Option(names = "--no-wait", description = "return as soon as the split has begun")
    private boolean noWait;

    @Option(names = "--cancel", description = "end a running split, and keep the shard")
    private boolean cancel;

    @Override
    public void run() {
      if (arguments.size() != 1) {
        throw badArguments("one shard is needed: concord shard list prints the ids");
      }
      var placement = placement();
      if (cancel) {
        placement.cancelSplit(shard());
        tell("Shard " + shard() + " is not being split");
        return;
      }
      var before = placement.shards();
      var halves = placement.split(shard());
      warnOfTransactionLimit(before);
      if (!noWait && !placement.awaitSplit(shard())) {
        throw new ConcordException(
            ErrorCode.CANNOT_SPLIT,
            "the split was cancelled, and shard "
                + shard()
                + " serves as before. The log of its leader names the reason");
      }
      tell(
          "Shard %d is %s into %s"
              .formatted(
                  shard(),
                  noWait ? "being split" : "split",
                  halves.stream().map(String::valueOf).collect(Collectors.joining(" and "))));
    }

    private void warnOfTransactionLimit(List<ShardState> before) {
      var keyspace =
          before.stream()
              .filter(each -> each.getId() == shard())
              .map(ShardState::getKeyspace)
              .toList();
      if (before.stream().filter(each -> keyspace.contains(each.getKeyspace())).count()
          >= Transactions.MAX_SHARDS) {
        session()
            .err()
            .printf(
                "warning: a transaction can span %d shards, and keyspace %s gets more. Those that scan or write all its shards will fail%n",
                Transactions.MAX_SHARDS, keyspace.getFirst());
      }
    }
  }

  @Command(name = "balance", description = "Start balancing the members, and print the first moves")
  static final class Balance extends OfPlacement {
    @Option(
        names = "--by",
        paramLabel = "load|count|bytes",
        description = "load: stored data, reads and writes; count: replicas; bytes: stored data")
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
