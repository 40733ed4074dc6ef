package io.concordkv.cli.kubernetes;

import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.member.print.ShownText;
import io.concordkv.tls.TlsException;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Runs [SecretIssuer] in a pod. This class is internal.
@Command(
    name = "issue-secrets",
    description = {
      "Create missing certificates as Kubernetes Secrets; for the Helm chart",
      "It runs in a pod, and can be repeated. If the CA's Secret was deleted, it creates a new CA, and"
          + " reissues the generated certificates."
    })
public final class IssueSecretsCommand extends ClientCommand {
  /// The network and the permissions of a new pod may be late.
  private static final int ATTEMPTS = 10;

  private static final Duration PAUSE = Duration.ofSeconds(2);

  @Option(
      names = "--ca",
      required = true,
      paramLabel = "SECRET",
      description = "the Secret of the certificate authority")
  private String authority = "";

  @Option(
      names = "--label",
      paramLabel = "KEY=VALUE",
      description = "a label of the Secrets; repeatable")
  private Map<String, String> labels = new LinkedHashMap<>();

  @Parameters(
      arity = "1..*",
      paramLabel = "CERTIFICATE",
      description = "SECRET=COMMON_NAME[,HOST...]")
  private List<String> certificates = new ArrayList<>();

  @Override
  public void run() throws InterruptedException {
    var subjects = certificates.stream().map(SecretIssuer.Subject::parse).toList();
    var host = session().environment().get("KUBERNETES_SERVICE_HOST");
    var port = session().environment().getOrDefault("KUBERNETES_SERVICE_PORT", "443");
    if (host == null) {
      throw badArguments("this command runs only in a pod: KUBERNETES_SERVICE_HOST is not set");
    }
    try {
      var store = new ApiServerSecrets(host, port, labels);
      issueWithRetries(new SecretIssuer(store, authority, Instant.now(), this::say), subjects);
    } catch (IOException | GeneralSecurityException | TlsException e) {
      throw new CommandFailure(ExitCode.ERROR, ShownText.of("cannot issue the certificates: " + e));
    }
  }

  private static void issueWithRetries(SecretIssuer issuer, List<SecretIssuer.Subject> subjects)
      throws IOException, InterruptedException {
    for (int attempt = 1; ; attempt++) {
      try {
        issuer.issue(subjects);
        return;
      } catch (IOException e) {
        if (attempt == ATTEMPTS) {
          throw e;
        }
        Thread.sleep(PAUSE);
      }
    }
  }

  private void say(String line) {
    out().line(line);
    out().flush();
  }
}
