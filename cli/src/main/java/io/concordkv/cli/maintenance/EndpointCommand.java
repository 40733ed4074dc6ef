package io.concordkv.cli.maintenance;

import com.google.protobuf.ByteString;
import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.ClusterPrinter;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Endpoint;
import io.concordkv.proto.etcdserverpb.AlarmResponse;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.StatusResponse;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.ScopeType;

/// Asks each endpoint by itself.
@Command(
    name = "endpoint",
    description = "Print the health, status or data hash of each endpoint",
    subcommands = {
      EndpointCommand.Health.class,
      EndpointCommand.Status.class,
      EndpointCommand.HashKv.class
    })
public final class EndpointCommand {
  @Option(
      names = "--cluster",
      scope = ScopeType.INHERIT,
      description = "ask all members, not only the given endpoints")
  private boolean cluster;

  abstract static class Question extends ClientCommand {
    @ParentCommand private EndpointCommand parent = new EndpointCommand();

    @Parameters(arity = "0..*", hidden = true)
    private List<String> arguments = List.of();

    List<Endpoint> endpoints() {
      refuse(OutputFormat.PROTOBUF);
      if (!arguments.isEmpty()) {
        throw badArguments("give the endpoints with --endpoints=" + String.join(",", arguments));
      }
      if (!parent.cluster) {
        return endpoints(false);
      }
      var given = options().client(session());
      var members = client().cluster().members(false).getMembersList();
      for (var member : members) {
        if (member.getClientURLsCount() == 0) {
          warn("member %x has no client URL yet, and is left out".formatted(member.getID()));
        }
      }
      return members.stream().flatMap(member -> endpointsOf(member, given).stream()).toList();
    }

    void warn(String text) {
      session().err().println("warning: " + text);
    }

    HealthPrinter healthPrinter() {
      return new HealthPrinter(out(), session().err(), format());
    }

    /// Reports the endpoints without a response.
    ///
    /// @param what name of the missing data
    void tellFailures(List<? extends EndpointReply<?>> replies, String what) {
      out().flush();
      var failed = replies.stream().filter(reply -> reply.failure() != null).toList();
      for (var reply : failed) {
        session()
            .err()
            .println(
                "Failed to get the %s of endpoint %s (%s)"
                    .formatted(what, reply.endpoint(), reply.reason()));
      }
      if (!failed.isEmpty()) {
        throw new CommandFailure(
            ExitCode.ERROR, failed.size() + " of " + replies.size() + " endpoints did not respond");
      }
    }
  }

  @Command(
      name = "health",
      description = {
        "Check whether each endpoint can serve a linearizable read and has no alarm",
        "The exit code covers one keyspace, that of --keyspace or the default one.",
        "It warns of missing replicas in any keyspace. Before a restart, use member can-stop."
      })
  static final class Health extends Question {
    private static final RangeRequest ANY_KEY =
        RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("health")).build();

    @Override
    public void run() {
      var endpoints = endpoints();
      var options = options().client(session());
      var replies =
          EndpointReply.ofAll(
              endpoints,
              endpoint -> {
                try (var client = ConcordClient.open(options.withEndpoints(List.of(endpoint)))) {
                  return check(client, endpoint);
                }
              });
      healthPrinter().print(replies);
      out().flush();
      replies.stream()
          .filter(reply -> reply.failure() == null)
          .findFirst()
          .flatMap(reply -> ReplicaWarning.of(options.withEndpoints(List.of(reply.endpoint()))))
          .ifPresent(this::warn);
      if (replies.stream().anyMatch(reply -> !HealthPrinter.problem(reply).isEmpty())) {
        throw new CommandFailure(ExitCode.ERROR, "unhealthy cluster");
      }
    }

    private static final Set<String> SHADOW_ERRORS =
        Set.of("KEYSPACE_IS_SHADOW", "COPY_OF_SHADOW", "SHADOW_LOADING", "RETURNED_TO_ETCD");

    /// Returns the problem of a member, or an empty text.
    private String check(ConcordClient client, Endpoint endpoint) {
      try {
        client.kv().range(ANY_KEY);
      } catch (ClientException.Rejected e) {
        // The member read the permissions or the shadow at the latest revision, so it can serve.
        if (SHADOW_ERRORS.contains(e.errorName())) {
          warn(endpoint + ": " + e.getMessage());
        } else if (!permissionDenied(e)) {
          throw e;
        }
      }
      try {
        return alarms(client.maintenance().alarms());
      } catch (ClientException.Rejected e) {
        if (!permissionDenied(e)) {
          return "Unable to fetch the alarm list";
        }
        warn("the alarms of " + endpoint + " were not checked: this user may not list them");
        return "";
      }
    }

    private static boolean permissionDenied(ClientException.Rejected refused) {
      return refused.errorName().equals("PERMISSION_DENIED");
    }

    private static String alarms(AlarmResponse answer) {
      return answer.getAlarmsCount() == 0
          ? ""
          : answer.getAlarmsList().stream()
              .map(alarm -> alarm.getAlarm() + " ")
              .collect(Collectors.joining("", "Active Alarm(s): ", ""));
    }
  }

  @Command(
      name = "status",
      description = "Print the status of each endpoint: version, size, leader, log")
  static final class Status extends Question {
    @Override
    public void run() {
      var endpoints = endpoints();
      var maintenance =
          session().client(options().client(session()).withEndpoints(endpoints)).maintenance();
      var replies = EndpointReply.ofAll(endpoints, maintenance::status);
      var answers = new LinkedHashMap<Endpoint, StatusResponse>();
      for (var reply : replies) {
        if (reply.failure() == null) {
          answers.put(reply.endpoint(), reply.value());
        }
      }
      new ClusterPrinter(out(), format(), options().hex()).statuses(answers);
      tellFailures(replies, "status");
    }
  }

  @Command(
      name = "hashkv",
      description = {
        "Print the hash of the keys of one keyspace at each endpoint",
        "Compare the hashes yourself: they match at the same revision, and omit users and leases."
      })
  static final class HashKv extends Question {
    @Option(
        names = "--rev",
        paramLabel = "revision",
        description = "hash the data up to this revision (default: the latest)")
    private long revision;

    @Override
    public void run() {
      var endpoints = endpoints();
      var maintenance =
          session().client(options().client(session()).withEndpoints(endpoints)).maintenance();
      var replies =
          EndpointReply.ofAll(endpoints, endpoint -> maintenance.hashKv(endpoint, revision));
      healthPrinter().hashes(replies);
      tellFailures(replies, "hash");
    }
  }
}
