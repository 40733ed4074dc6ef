package io.concordkv.cli.command;

import io.concordkv.base.text.NetworkUrl;
import io.concordkv.cli.members.ClusterContact;
import io.concordkv.cli.members.ClusterShrink;
import io.concordkv.cli.members.DisconnectedMembers;
import io.concordkv.cli.members.PlannedRemoval;
import io.concordkv.cli.members.StopCheck;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.ClusterPrinter;
import io.concordkv.cli.print.MemberPrinter;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClusterClient;
import io.concordkv.client.Endpoint;
import io.concordkv.edge.wire.PeerUrls;
import io.concordkv.member.print.GoText;
import io.concordkv.proto.etcdserverpb.Member;
import io.concordkv.proto.v1.Replacement;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "member",
    description = "List and change the members of the cluster",
    subcommands = {
      MemberCommand.ListAll.class,
      MemberCommand.Add.class,
      MemberCommand.Remove.class,
      MemberCommand.Update.class,
      MemberCommand.Promote.class,
      MemberCommand.Replace.class,
      MemberCommand.Shrink.class,
      MemberCommand.CanStop.class
    })
final class MemberCommand {
  @Command(name = "list", description = "List all members")
  static final class ListAll extends ClientCommand {
    @Option(
        names = "--consistency",
        paramLabel = "l|s",
        description = "l: linearizable; s: local data that may be stale")
    private String consistency = "l";

    @Override
    public void run() {
      var answer = client().cluster().members(!consistency.equals("s"));
      new ClusterPrinter(out(), format(), options().hex()).members(answer);
    }
  }

  abstract static class Change extends ClientCommand {
    @Parameters(arity = "0..*", paramLabel = "argument")
    List<String> arguments = List.of();

    MemberPrinter memberPrinter() {
      return new MemberPrinter(out(), format());
    }

    long id() {
      if (arguments.size() != 1) {
        throw badArguments("member ID is not provided");
      }
      return id(arguments.getFirst());
    }

    long id(String text) {
      try {
        return Long.parseUnsignedLong(text, 16);
      } catch (NumberFormatException e) {
        throw badArguments(
            "bad member ID arg (strconv.ParseUint: parsing \""
                + text
                + "\": invalid syntax), expecting ID in Hex");
      }
    }
  }

  abstract static class ChangeOfUrls extends Change {
    @Option(
        names = "--peer-urls",
        split = ",",
        paramLabel = "http://host:port,...",
        description = "URLs at which the other members reach it")
    List<String> peerUrls = List.of();

    void needUrls() {
      if (peerUrls.isEmpty()) {
        throw badArguments("member peer urls not provided");
      }
    }

    void checkUrls() {
      var problem = PeerUrls.problem(peerUrls);
      if (problem != null) {
        throw new CommandFailure(ExitCode.ERROR, problem);
      }
      for (var url : peerUrls) {
        if (!NetworkUrl.schemeOf(url).startsWith("http")) {
          throw new CommandFailure(
              ExitCode.ERROR,
              "no member can be reached at " + url + ": use http://host:port or https://host:port");
        }
      }
    }
  }

  @Command(name = "add", description = "Add a member before it starts: NAME --peer-urls=...")
  static final class Add extends ChangeOfUrls {
    @Option(names = "--learner", description = "add it without a vote; promote it later")
    private boolean learner;

    @Option(
        names = "--witness",
        description = "add a permanent voter that stores no data and never leads")
    private boolean witness;

    /// The new member has no label yet, so this names the datacenters that must not get it.
    private void warnOfMajorities(ClusterClient cluster) {
      var votes = new TreeMap<String, Integer>();
      cluster.members(false).getMembersList().stream()
          .filter(member -> !member.getIsLearner())
          .forEach(member -> votes.merge(member.getDatacenter(), 1, Integer::sum));
      int total = votes.values().stream().mapToInt(count -> count).sum();
      votes.remove("");
      if (votes.size() > 1) {
        votes.values().removeIf(count -> 2 * (count + 1) < total);
        if (!votes.isEmpty()) {
          session()
              .err()
              .printf(
                  "warning: if the new member is in %s, the loss of that datacenter stops the cluster; see concord datacenter list%n",
                  String.join(" or ", votes.keySet()));
        }
      }
    }

    @Override
    public void run() {
      refuseTable();
      if (arguments.isEmpty()) {
        throw badArguments("member name not provided");
      }
      if (arguments.size() > 1) {
        throw badArguments("too many arguments: one name, and the URLs after --peer-urls=");
      }
      needUrls();
      checkUrls();
      if (learner && witness) {
        throw badArguments("a member is added as a learner or as a witness, not as both");
      }
      var cluster = client().cluster();

      var answer = witness ? cluster.addWitness(peerUrls) : cluster.add(peerUrls, learner);
      memberPrinter().added(answer);
      if (witness && !answer.getMember().getIsWitness()) {
        throw new CommandFailure(
            ExitCode.ERROR,
            "the server does not support witnesses and added a full member: remove it with member"
                + " remove "
                + GoText.hexId(answer.getMember().getID()));
      }
      if (format() == OutputFormat.SIMPLE) {
        memberPrinter()
            .settings(
                arguments.getFirst(),
                String.join(",", peerUrls),
                answer.getMember().getID(),
                answer.getMembersList());
      }
      try {
        if (!learner) {
          warnOfMajorities(cluster);
        }
      } catch (ClientException unanswered) {
        // The member is added, so the command has succeeded.
      }
    }
  }

  @Command(name = "remove", description = "Remove a member permanently: ID")
  static final class Remove extends Change {
    @Override
    public void run() {
      refuseTable();
      long id = id();
      var removal = new PlannedRemoval(client(), session().err()::println);
      memberPrinter().removed(id, removal.remove(id));
    }
  }

  @Command(
      name = "shrink",
      description = {
        "Scale down to COUNT members, removing those whose names sort last",
        "Their replicas first move to the others. The command can be repeated."
      })
  static final class Shrink extends ClientCommand {
    @Parameters(paramLabel = "COUNT", description = "the number of members that stay")
    private int count;

    @Option(names = "--yes", description = "remove them; otherwise only print their names")
    private boolean yes;

    @Option(
        names = "--if-running",
        paramLabel = "HOST:PORT",
        description =
            "for hooks: also succeed without a quorum if no member is surplus, or if this name has at most COUNT addresses and all refuse connections")
    private String ifRunning = "";

    @Option(
        names = "--wait",
        paramLabel = "30s",
        description = "how long to wait for a cluster that does not respond (default: 30s)")
    private String wait = "30s";

    @Override
    public void run() throws InterruptedException {
      if (count < 1) {
        throw badArguments("at least one member must stay");
      }
      var given = options().client(session());
      var contact =
          new ClusterContact(GlobalOptions.duration("--wait", wait), session().err()::println);
      if (!ifRunning.isEmpty()
          && !contact.isRunning(Endpoint.parse(ifRunning), given.dialTimeout(), count)) {
        out().line("No member accepts a connection. Nothing was checked or removed");
        return;
      }
      var shrink = new ClusterShrink(client(), session().err()::println);
      boolean fits =
          !ifRunning.isEmpty()
              && contact.read(() -> client().cluster().members(false)).getMembersCount() <= count;
      var surplus = fits ? List.<Member>of() : contact.read(() -> shrink.surplus(count));
      if (!surplus.isEmpty()) {
        warnOfFailedMembers(contact, surplus);
      }
      if (!surplus.isEmpty() && !yes) {
        var names = surplus.stream().map(ClusterShrink::name).toList();
        throw new CommandFailure(
            ExitCode.ERROR, "this would remove " + String.join(", ", names) + ". Add --yes");
      }
      for (; !surplus.isEmpty(); surplus = contact.read(() -> shrink.surplus(count))) {
        var removed = shrink.removeOne(surplus);
        out().line("Removed " + ClusterShrink.name(removed));
        out().flush();
      }
      out().line("No surplus members remain");
    }

    private void warnOfFailedMembers(ClusterContact contact, List<Member> surplus)
        throws InterruptedException {
      var removed = surplus.stream().map(Member::getID).toList();
      var staying =
          contact.read(() -> client().cluster().members(false)).getMembersList().stream()
              .filter(each -> !removed.contains(each.getID()))
              .toList();
      for (var failed : contact.read(() -> new DisconnectedMembers(client()).among(staying))) {
        session()
            .err()
            .printf(
                "Warning: %s would stay, but is not connected. Restart or replace it, or run: concord member remove %s%n",
                ClusterShrink.name(failed), GoText.hexId(failed.getID()));
      }
    }
  }

  @Command(
      name = "can-stop",
      description = "Exit with 0 if each keyspace keeps its quorum without these members: NAME...")
  static final class CanStop extends ClientCommand {
    @Parameters(arity = "1..*", paramLabel = "NAME", description = "the name or the id of a member")
    private List<String> names = List.of();

    @Override
    public void run() {
      new StopCheck(client()).require(names);
      out().line("Each keyspace keeps its quorum without " + String.join(", ", names));
    }
  }

  @Command(name = "update", description = "Change the peer URLs of a member: ID --peer-urls=...")
  static final class Update extends ChangeOfUrls {
    @Override
    public void run() {
      refuseTable();
      long id = id();
      needUrls();
      checkUrls();
      memberPrinter().updated(id, client().cluster().update(id, peerUrls));
    }
  }

  @Command(name = "promote", description = "Promote a learner to a voter: ID")
  static final class Promote extends Change {
    @Override
    public void run() {
      refuseTable();
      long id = id();
      memberPrinter().promoted(id, client().cluster().promote(id));
    }
  }

  @Command(
      name = "replace",
      description = {
        "Replace members in one atomic change.",
        "ID NAME --peer-urls=...: replace a lost member by a new one",
        "ID,... --with=ID,...: replace voters by learners that have caught up"
      })
  static final class Replace extends ChangeOfUrls {
    @Option(
        names = "--with",
        split = ",",
        paramLabel = "ID,...",
        description = "the learners, in the order of the members that they replace")
    private List<String> learners = List.of();

    @Override
    public void run() {
      refuseTable();
      if (learners.isEmpty()) {
        replaceByNew();
      } else {
        replaceByLearners();
      }
    }

    private void replaceByNew() {
      if (arguments.size() != 2) {
        throw badArguments("give the ID of the member to replace and the name of the new member");
      }
      needUrls();
      checkUrls();
      long gone = id(arguments.getFirst());
      var answer = client().cluster().replace(gone, peerUrls);
      memberPrinter().replaced(List.of(gone), answer);
      if (format() == OutputFormat.SIMPLE && answer.getSuccessorsCount() == 1) {
        memberPrinter()
            .settings(
                arguments.getLast(),
                String.join(",", peerUrls),
                answer.getSuccessors(0).getID(),
                answer.getMembersList().stream().filter(each -> each.getID() != gone).toList());
      }
    }

    private void replaceByLearners() {
      if (!peerUrls.isEmpty()) {
        throw badArguments("a learner already has peer URLs: omit --peer-urls");
      }
      var gone =
          arguments.stream().flatMap(each -> Stream.of(each.split(","))).map(this::id).toList();
      if (gone.size() != learners.size()) {
        throw badArguments("give one learner for each member to replace");
      }
      var replacements = new ArrayList<Replacement>();
      for (int i = 0; i < gone.size(); i++) {
        replacements.add(
            Replacement.newBuilder()
                .setMember(gone.get(i))
                .setLearner(id(learners.get(i)))
                .build());
      }
      memberPrinter().replaced(gone, client().cluster().replace(replacements));
    }
  }
}
