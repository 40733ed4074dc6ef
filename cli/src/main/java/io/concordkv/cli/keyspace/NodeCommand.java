package io.concordkv.cli.keyspace;

import java.util.TreeMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Labels and drains the members that have replicas of keyspaces.
@Command(
    name = "node",
    description = "Choose which members have replicas of keyspaces",
    footer = {"", "A member is given by its name or by its hexadecimal id."},
    subcommands = {
      NodeCommand.ListAll.class,
      NodeCommand.SetLabels.class,
      NodeCommand.Drain.class,
      NodeCommand.Accept.class
    })
public final class NodeCommand {
  abstract static class OfOne extends OfPlacement {
    String name() {
      if (arguments.size() != 1) {
        throw badArguments("the name or id of one member is needed");
      }
      return arguments.getFirst();
    }
  }

  @Command(name = "list", description = "List the members, their labels and their load")
  static final class ListAll extends OfPlacement {
    @Override
    public void run() {
      requireNoArguments();
      placementPrinter().nodes(placement().nodes());
      warnOfTooFewCopies(placement().shards());
    }
  }

  @Command(
      name = "label",
      description = {
        "Set labels of a member: MEMBER NAME=VALUE ...",
        "The replicas of a keyspace are in different datacenters, or else zones, or else machines:",
        "label the members with datacenter=..., zone=... or machine=... An empty value removes a label."
      })
  static final class SetLabels extends OfPlacement {
    @Override
    public void run() {
      if (arguments.size() < 2) {
        throw badArguments("a member and its labels are needed, such as n1 zone=a");
      }
      var labels = new TreeMap<String, String>();
      for (var label : arguments.subList(1, arguments.size())) {
        int end = label.indexOf('=');
        if (end <= 0) {
          throw badArguments("\"" + label + "\" is not of the form NAME=VALUE");
        }
        labels.put(label.substring(0, end), label.substring(end + 1));
      }
      var member = arguments.getFirst();
      placement().label(member(member), labels);
      tell("Labels of " + member + " changed");
    }
  }

  @Command(
      name = "drain",
      description = {
        "Move all replicas of keyspaces away from a member: MEMBER",
        "It is refused if a keyspace would lose a copy. A restart needs no drain."
      })
  static final class Drain extends OfOne {
    @Option(names = "--force", description = "also delete replicas that no other member can take")
    private boolean force;

    @Override
    public void run() {
      var name = name();
      if (force) {
        placement().drainByForce(member(name));
      } else {
        placement().drain(member(name), true);
      }
      tell("Replicas leave " + name + "; concord node list shows how many are left");
    }
  }

  @Command(name = "accept", description = "Let a drained member have replicas again: MEMBER")
  static final class Accept extends OfOne {
    @Override
    public void run() {
      var name = name();
      placement().drain(member(name), false);
      tell(name + " accepts replicas");
    }
  }
}
