package io.concordkv.cli.gateway;

import io.concordkv.base.ConcordException;
import io.concordkv.base.text.NetworkUrl;
import io.concordkv.cli.help.CommandExamples;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.text.GoDurations;
import io.concordkv.member.config.CommandWords;
import io.concordkv.member.config.ConfigException;
import io.concordkv.member.discovery.DnsClients;
import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The commands `etcd gateway start` and `etcd grpc-proxy start`.
public final class GatewayCommand {
  private static final Logger LOG = LoggerFactory.getLogger(GatewayCommand.class);
  private static final int DEFAULT_PORT = 2379;

  private static final List<String> FLAGS =
      List.of(
          "listen-addr",
          "endpoints",
          "retry-delay",
          "discovery-srv",
          "discovery-srv-name",
          "insecure-discovery",
          "trusted-ca-file");

  private static final String USAGE =
      """
      Usage: etcd gateway start [flags]

      Forwards TCP connections to the members of a cluster.

        --listen-addr         listen address (127.0.0.1:23790)
        --endpoints           client addresses of the members, separated by commas (127.0.0.1:2379)
        --discovery-srv       domain whose SRV records name the members instead: _etcd-client-ssl._tcp,
                              or else _etcd-client._tcp
        --discovery-srv-name  suffix of the service name of these records
        --insecure-discovery  false: only the records with TLS (true, unless --trusted-ca-file is set)
        --retry-delay         time before an unreachable member is tried again (1m0s)
      """;

  private static final String NO_PROXY =
      """
      Error: there is no gRPC proxy, because clients need none: each member serves any number of
      watches from one copy of the events, and forwards requests to the leader.
      - Let clients connect to the members directly.
      - Or forward connections with:  etcd gateway start --endpoints=... --listen-addr=...
      """;

  private GatewayCommand() {}

  /// Whether `arguments` begin with one of these commands.
  public static boolean knows(List<String> arguments) {
    return !arguments.isEmpty() && List.of("gateway", "grpc-proxy").contains(arguments.getFirst());
  }

  /// Runs until the process ends. Returns an exit code if it cannot start.
  public static int run(List<String> arguments) {
    if (arguments.getFirst().equals("grpc-proxy")) {
      System.err.print(NO_PROXY);
      return ExitCode.ERROR.number();
    }
    if (arguments.contains("--help") || arguments.contains("-h") || arguments.size() == 1) {
      System.out.print(USAGE + CommandExamples.section("concord etcd gateway"));
      return ExitCode.OK.number();
    }
    try {
      start(arguments.subList(1, arguments.size()));
      return ExitCode.OK.number();
    } catch (CommandFailure
        | ConfigException
        | ConcordException
        | IllegalArgumentException
        | IOException e) {
      System.err.println("Error: " + e.getMessage());
      System.err.println("Run 'etcd gateway --help' for all flags.");
      return ExitCode.ERROR.number();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return ExitCode.INTERRUPTED.number();
    }
  }

  private static void start(List<String> arguments) throws IOException, InterruptedException {
    var words = CommandWords.of(arguments, "insecure-discovery"::equals);
    if (!words.operands().equals(List.of("start"))) {
      throw bad("missing subcommand: use etcd gateway start [flags]");
    }
    for (var flag : words.flags().keySet()) {
      if (!FLAGS.contains(flag)) {
        throw bad("unknown flag --" + flag);
      }
    }
    var members = members(words.flags());
    var listen = address(words.flags().getOrDefault("listen-addr", "127.0.0.1:23790"));
    if (members.contains(listen)) {
      throw bad("--listen-addr " + listen + " is also an endpoint: connections would never arrive");
    }
    var delay = GoDurations.parse(words.flags().getOrDefault("retry-delay", "1m"));
    try (var socket = new ServerSocket()) {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(listen.getHostString(), listen.getPort()));
      try (var gateway = new TcpGateway(socket, members, delay)) {
        LOG.info("ready to proxy client requests listen={} endpoints={}", listen, members);
        gateway.run();
      }
    } catch (BindException e) {
      throw new IOException("cannot listen at " + listen + ": " + e.getMessage(), e);
    }
  }

  private static List<InetSocketAddress> members(Map<String, String> flags) {
    var domain = flags.getOrDefault("discovery-srv", "");
    var members = new ArrayList<InetSocketAddress>();
    if (!domain.isEmpty()) {
      boolean authorities = !flags.getOrDefault("trusted-ca-file", "").isEmpty();
      var insecure = flags.getOrDefault("insecure-discovery", String.valueOf(!authorities));
      boolean plain = insecure.strip().matches("(?i)true|t|1");
      members.addAll(DnsClients.find(domain, flags.getOrDefault("discovery-srv-name", ""), plain));
    } else {
      for (var endpoint : flags.getOrDefault("endpoints", "127.0.0.1:2379").split(",", -1)) {
        members.add(address(endpoint));
      }
    }
    return members;
  }

  private static CommandFailure bad(String why) {
    return new CommandFailure(ExitCode.BAD_ARGUMENTS, why);
  }

  private static InetSocketAddress address(String text) {
    try {
      var url = NetworkUrl.parse(text);
      int port = url.port() == NetworkUrl.NO_PORT ? DEFAULT_PORT : url.port();
      return InetSocketAddress.createUnresolved(url.host(), port);
    } catch (IllegalArgumentException e) {
      throw bad("\"" + text + "\" " + e.getMessage());
    }
  }
}
