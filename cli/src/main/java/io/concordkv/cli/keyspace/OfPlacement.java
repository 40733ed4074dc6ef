package io.concordkv.cli.keyspace;

import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.client.PlacementClient;
import io.concordkv.proto.v1.ShardState;
import java.util.List;
import picocli.CommandLine.Parameters;

/// A command about the placement of replicas. The default keyspace serves these calls, whatever the
/// endpoints and `--keyspace` select.
abstract class OfPlacement extends ClientCommand {
  @Parameters(arity = "0..*", paramLabel = "argument")
  List<String> arguments = List.of();

  /// Refuses arguments of a command that takes none.
  void requireNoArguments() {
    if (!arguments.isEmpty()) {
      throw badArguments("unexpected argument: " + arguments.getFirst());
    }
  }

  PlacementClient placement() {
    return session()
        .client(options().client(session()).withKeyspace(KeyspaceCommand.DEFAULT))
        .placement();
  }

  PlacementPrinter placementPrinter() {
    return new PlacementPrinter(out(), format());
  }

  /// The id of a member that is given by its hexadecimal id or by its name.
  long member(String text) {
    return names().id(text);
  }

  MemberNames names() {
    return new MemberNames(placement().nodes());
  }

  /// Reports the shards with too few copies in one line of the error output.
  void warnOfTooFewCopies(List<ShardState> shards) {
    long count = shards.stream().filter(each -> each.getCopies() < each.getWantedCopies()).count();
    if (count > 0) {
      session()
          .err()
          .printf(
              "too few copies: %d of %d shards; concord keyspace list names their keyspaces%n",
              count, shards.size());
    }
  }

  /// Prints one line, if the output format is for people.
  void tell(String line) {
    if (format() == OutputFormat.SIMPLE) {
      out().line(line);
    }
  }

  /// The id of the shard in the first argument.
  long shard() {
    try {
      return Long.parseUnsignedLong(arguments.getFirst());
    } catch (NumberFormatException _) {
      throw badArguments(
          "\"" + arguments.getFirst() + "\" is not a shard id: concord shard list prints the ids");
    }
  }
}
