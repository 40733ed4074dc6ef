package io.concordkv.cli.keyspace;

import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.client.PlacementClient;
import io.concordkv.proto.v1.Node;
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
    var nodes = placement().nodes();
    for (var node : nodes) {
      if (node.getName().equals(text)) {
        return node.getId();
      }
    }
    try {
      return Long.parseUnsignedLong(text.strip(), 16);
    } catch (NumberFormatException _) {
      throw badArguments(
          "there is no member \""
              + text
              + "\": use one of "
              + String.join(", ", nodes.stream().map(Node::getName).toList()));
    }
  }

  /// Prints one line, if the output format is for people.
  void tell(String line) {
    if (format() == OutputFormat.SIMPLE) {
      out().line(line);
    }
  }
}
