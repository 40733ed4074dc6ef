package io.concordkv.cli.command;

import io.concordkv.tls.TlsSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/// Options for TLS connections, with the names and the meaning that `etcdctl` gives them.
public final class TlsFlags {
  @Option(
      names = "--cacert",
      scope = ScopeType.INHERIT,
      paramLabel = "file",
      description = "PEM file with the CA certificates for verifying servers")
  @Nullable String cacert;

  @Option(
      names = "--cert",
      scope = ScopeType.INHERIT,
      paramLabel = "file",
      description = "PEM file with the client certificate")
  @Nullable String cert;

  @Option(
      names = "--key",
      scope = ScopeType.INHERIT,
      paramLabel = "file",
      description = "PEM file with its private key")
  @Nullable String key;

  @Option(
      names = "--insecure-transport",
      scope = ScopeType.INHERIT,
      fallbackValue = "true",
      description = "false: endpoints without a scheme use TLS, as with --cacert")
  @Nullable Boolean insecureTransport;

  @Option(
      names = "--insecure-skip-tls-verify",
      scope = ScopeType.INHERIT,
      fallbackValue = "true",
      description = "accept every server certificate; for tests only")
  @Nullable Boolean skipVerification;

  void addTo(List<String> arguments) {
    var given = new ArrayList<String>();
    GlobalOptions.add(given, "--cacert", cacert);
    GlobalOptions.add(given, "--cert", cert);
    GlobalOptions.add(given, "--key", key);
    GlobalOptions.add(given, "--insecure-transport", text(insecureTransport));
    GlobalOptions.add(given, "--insecure-skip-tls-verify", text(skipVerification));
    arguments.addAll(given);
  }

  static @Nullable String text(@Nullable Boolean flag) {
    return flag == null ? null : flag.toString();
  }

  /// Returns null if nothing asks for TLS. Endpoints with `https://` use it in any case.
  @Nullable TlsSettings settings(Map<String, String> environment) {
    var authorities = GlobalOptions.first(environment, cacert, "CACERT", "");
    var certificate = GlobalOptions.first(environment, cert, "CERT", "");
    var privateKey = GlobalOptions.first(environment, key, "KEY", "");
    boolean plain = isOn(environment, insecureTransport, "INSECURE_TRANSPORT", "true");
    boolean skip = isOn(environment, skipVerification, "INSECURE_SKIP_TLS_VERIFY", "false");
    if (plain && !skip && (authorities + certificate + privateKey).isEmpty()) {
      return null;
    }
    var settings =
        TlsSettings.DEFAULT.withAuthorities(authorities).withCertificate(certificate, privateKey);
    return skip ? settings.withoutVerification() : settings;
  }

  static boolean isOn(
      Map<String, String> environment, @Nullable Boolean flag, String name, String otherwise) {
    return CommandRunner.isTrue(GlobalOptions.first(environment, text(flag), name, otherwise));
  }
}
