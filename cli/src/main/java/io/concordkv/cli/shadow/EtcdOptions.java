package io.concordkv.cli.shadow;

import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.command.GlobalOptions;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.client.ClientOptions;
import io.concordkv.tls.TlsSettings;
import java.time.Duration;
import picocli.CommandLine.Option;

/// The options for the connection to etcd. The global ones are those for ConcordKV.
final class EtcdOptions {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  @Option(
      names = {"--etcd", "--source"},
      paramLabel = "URL,...",
      description = "client addresses of all members of etcd")
  private String endpoints = "";

  @Option(
      names = {"--etcd-user", "--source-user"},
      paramLabel = "name[:password]",
      description = "a user with the role root in etcd; variable: CONCORD_ETCD_USER")
  private String user = "";

  @Option(
      names = {"--etcd-cacert", "--source-cacert"},
      paramLabel = "file",
      description = "the CA certificate for verifying etcd")
  private String authorities = "";

  @Option(
      names = {"--etcd-cert", "--source-cert"},
      paramLabel = "file",
      description = "the client certificate for etcd")
  private String certificate = "";

  @Option(
      names = {"--etcd-key", "--source-key"},
      paramLabel = "file",
      description = "the key of that certificate")
  private String key = "";

  boolean isGiven() {
    return !endpoints.isBlank();
  }

  ClientOptions client(CommandSession session) {
    if (endpoints.isBlank()) {
      throw new CommandFailure(
          ExitCode.BAD_ARGUMENTS,
          "give the client URLs of all members of etcd: --etcd=URL,URL,URL");
    } else if (certificate.isEmpty() != key.isEmpty()) {
      throw new CommandFailure(ExitCode.BAD_ARGUMENTS, "give both --etcd-cert and --etcd-key");
    }
    TlsSettings tls = null;
    if (!(authorities + certificate).isEmpty()) {
      tls = TlsSettings.DEFAULT.withAuthorities(authorities).withCertificate(certificate, key);
    }
    var login = user.isEmpty() ? session.environment().getOrDefault("CONCORD_ETCD_USER", "") : user;
    var credentials =
        GlobalOptions.credentials(
            login, "", name -> session.password("etcd " + name, "Password of --etcd-user: "));
    var addresses = GlobalOptions.endpoints(endpoints).stream().distinct().toList();
    var options =
        ClientOptions.of(addresses)
            .withDialTimeout(TIMEOUT)
            .withCallTimeout(TIMEOUT.multipliedBy(2))
            .withCredentials(credentials)
            .withTls(tls);
    return options.withEndpoints(addresses.stream().map(options::protect).toList());
  }
}
