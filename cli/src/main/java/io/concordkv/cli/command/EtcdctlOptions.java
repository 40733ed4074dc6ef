package io.concordkv.cli.command;

import io.concordkv.base.ConcordException;
import io.concordkv.base.text.NetworkUrl;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.member.discovery.DnsClients;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/// Rarely used options of etcdctl for every command.
final class EtcdctlOptions {
  private static final String NO_EFFECT = "no effect, accepted for compatibility with etcdctl";

  @Option(
      names = {"-d", "--discovery-srv"},
      scope = ScopeType.INHERIT,
      paramLabel = "domain",
      description = "find the endpoints in the SRV records of this domain")
  private @Nullable String domain;

  @Option(
      names = "--discovery-srv-name",
      scope = ScopeType.INHERIT,
      paramLabel = "name",
      description = "suffix of the service name in these records")
  private @Nullable String service;

  @Option(
      names = "--insecure-discovery",
      scope = ScopeType.INHERIT,
      arity = "0..1",
      fallbackValue = "true",
      description = "false: ignore the records without TLS")
  private @Nullable Boolean plainRecords;

  @Option(names = "--debug", scope = ScopeType.INHERIT, hidden = true, description = NO_EFFECT)
  void debug(boolean ignored) {}

  @Option(
      names = {"--keepalive-time", "--keepalive-timeout", "--max-recv-bytes"},
      scope = ScopeType.INHERIT,
      hidden = true,
      description = NO_EFFECT)
  void connection(String ignored) {}

  @Option(
      names = "--max-request-bytes",
      scope = ScopeType.INHERIT,
      paramLabel = "bytes",
      description = "the servers' request size limit; only migrations need it")
  private @Nullable Long maxRequestBytes;

  void addTo(List<String> arguments) {
    GlobalOptions.add(arguments, "--discovery-srv", domain);
    GlobalOptions.add(arguments, "--discovery-srv-name", service);
    GlobalOptions.add(arguments, "--insecure-discovery", TlsFlags.text(plainRecords));
    GlobalOptions.add(arguments, "--max-request-bytes", Objects.toString(maxRequestBytes, null));
  }

  /// Returns 0 if the user names no limit.
  long maxRequestBytes(Map<String, String> environment) {
    var text =
        GlobalOptions.first(
            environment, Objects.toString(maxRequestBytes, null), "MAX_REQUEST_BYTES", "0");
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException e) {
      throw new CommandFailure(
          ExitCode.ERROR, "the variable for --max-request-bytes is not a number: " + text);
    }
  }

  /// Returns the endpoints that DNS names, or an empty text without a domain.
  ///
  /// @param tls whether options ask for TLS. No record can turn it off
  String endpoints(Map<String, String> environment, boolean tls) {
    var wanted = GlobalOptions.first(environment, domain, "DISCOVERY_SRV", "");
    if (wanted.isEmpty()) {
      return "";
    }
    var suffix = GlobalOptions.first(environment, service, "DISCOVERY_SRV_NAME", "");
    boolean plain = TlsFlags.isOn(environment, plainRecords, "INSECURE_DISCOVERY", "true");
    try {
      // A plain record gets no scheme: beside records with TLS, a login then keeps its TLS there.
      return DnsClients.urls(wanted, suffix, plain).stream()
          .map(url ->
              new NetworkUrl(tls ? "https" : url.scheme(), url.host(), url.port(), "").toString())
          .map(url -> url.replaceFirst("^http://", ""))
          .collect(Collectors.joining(","));
    } catch (ConcordException e) {
      throw new CommandFailure(ExitCode.BAD_CONNECTION, String.valueOf(e.getMessage()));
    }
  }
}
