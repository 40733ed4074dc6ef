package io.concordkv.cli.keyspace;

import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.member.print.GoText;
import io.concordkv.proto.v1.Node;
import java.util.List;
import java.util.stream.Collectors;

/// Converts between the ids of members and the names that people read and type.
record MemberNames(List<Node> nodes) {
  /// The name of a member. Its hexadecimal id if it has none, or shares it with another member.
  String name(long id) {
    return nodes.stream()
        .filter(node -> node.getId() == id)
        .map(Node::getName)
        .filter(name -> !name.isEmpty() && named(name).size() == 1)
        .findFirst()
        .orElseGet(() -> GoText.hexId(id));
  }

  String names(List<Long> ids) {
    return ids.stream().map(this::name).sorted().collect(Collectors.joining(","));
  }

  /// The id of a member that is given by its name or by its hexadecimal id.
  long id(String text) {
    var named = named(text.strip());
    if (named.size() == 1) {
      return named.getFirst().getId();
    }
    try {
      return Long.parseUnsignedLong(text.strip(), 16);
    } catch (NumberFormatException _) {
      var problem = named.isEmpty() ? "there is no member" : "several members have the name";
      var all = nodes.stream().map(node -> name(node.getId())).toList();
      throw new CommandFailure(
          ExitCode.BAD_ARGUMENTS,
          "%s \"%s\": use one of %s".formatted(problem, text, String.join(", ", all)));
    }
  }

  private List<Node> named(String name) {
    return nodes.stream().filter(node -> node.getName().equals(name)).toList();
  }
}
