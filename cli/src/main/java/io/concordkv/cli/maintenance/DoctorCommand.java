package io.concordkv.cli.maintenance;

import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.cli.readiness.ProductionCheck;
import io.concordkv.cli.readiness.ProductionReport;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.Credentials;
import io.concordkv.client.inspection.InspectionClient;
import io.concordkv.proto.v1.DiagnoseResponse;
import io.concordkv.proto.v1.DiagnoseResponse.Health;
import io.concordkv.proto.v1.SilentMember;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Prints the verdict and the findings of `Inspection/Diagnose`, or the production checklist.
@Command(
    name = "doctor",
    description = {
      "Check the cluster, and print each problem with its cause and remedy",
      "Works without a quorum. Exits with 1 for a serious finding."
    })
public final class DoctorCommand extends ClientCommand {
  @Option(
      names = "--strict",
      description = "exit with 1 for a warning, too, such as one dead member")
  private boolean strict;

  @Option(
      names = "--production",
      description = "test the production checklist instead; exit with 1 unless each check passes")
  private boolean production;

  @Option(
      names = "--waive",
      split = ",",
      paramLabel = "CHECK",
      description = "with --production: skip these checks, such as standby")
  private List<String> waive = List.of();

  @Override
  public void run() {
    refuse(OutputFormat.FIELDS);
    if (production) {
      checkProduction();
    } else if (waive.isEmpty()) {
      checkHealth();
    } else {
      throw badArguments("--waive needs --production");
    }
  }

  private void checkProduction() {
    refuse(OutputFormat.PROTOBUF);
    var waived =
        waive.stream()
            .filter(name -> !name.isBlank())
            .map(ProductionCheck::named)
            .collect(Collectors.toSet());
    var given = options().client(session()).withKeyspace("default");
    ProductionReport report;
    try {
      var diagnosis = diagnose(given);
      var login =
          diagnosis.getCluster().getAuthentication()
              ? given
              : given.withCredentials(new Credentials.None());
      report = ProductionReport.of(diagnosis, login, session()::client, waived);
    } catch (ClientException.Rejected refused) {
      if (!refused.isUnsupported() && !ProductionReport.needsRoot(refused)) {
        throw refused;
      }
      report = ProductionReport.refused(refused, waived);
    }
    new DiagnosisPrinter(out(), format()).print(report);
    if (!report.isReady()) {
      out().flush();
      throw new CommandFailure(
          ExitCode.ERROR, "the cluster is not ready for production; --waive=CHECK accepts a risk");
    }
  }

  private void checkHealth() {
    DiagnoseResponse diagnosis;
    try {
      diagnosis = diagnose(options().client(session()).withKeyspace("default"));
    } catch (ClientException.Rejected refused) {
      if (refused.isUnsupported()) {
        throw new CommandFailure(
            ExitCode.ERROR,
            refused.endpoint()
                + " runs etcd, which has no diagnosis; try: concord status --all -w table");
      }
      throw refused;
    }
    new DiagnosisPrinter(out(), format()).print(diagnosis);
    if (diagnosis.getHealth() == Health.CRITICAL
        || (strict && diagnosis.getHealth() == Health.DEGRADED)) {
      out().flush();
      throw new CommandFailure(
          ExitCode.ERROR,
          diagnosis.getHealth() == Health.CRITICAL
              ? "the cluster has a serious problem"
              : "the cluster has a warning");
    }
  }

  private DiagnoseResponse diagnose(ClientOptions given) {
    var diagnosis = ask(given);
    // The first call between two members also opens their connection, which can exceed the limit.
    return diagnosis.getCluster().getSilentList().stream()
            .anyMatch(silent -> silent.getReason() == SilentMember.Reason.TIMEOUT)
        ? ask(given)
        : diagnosis;
  }

  private DiagnoseResponse ask(ClientOptions given) {
    return given.credentials() instanceof Credentials.Password
        ? withPassword(given)
        : inspection(given).diagnose();
  }

  /// A login needs a quorum, so it is left out if the cluster does not require it.
  private DiagnoseResponse withPassword(ClientOptions given) {
    var withoutLogin = given.withCredentials(new Credentials.None());
    if (inspection(withoutLogin).session().getRoot()) {
      return inspection(withoutLogin).diagnose();
    }
    try {
      return inspection(given).diagnose();
    } catch (ClientException failed) {
      if (inspection(withoutLogin).session().getHasLeader()) {
        throw failed;
      }
      throw new CommandFailure(
          ExitCode.ERROR,
          "the member has no leader, and a login with a password needs a quorum. Start the missing"
              + " members. Until then, only a client certificate of root (--cert) or a token from"
              + " before the failure (--auth-jwt-token) gets the diagnosis. If the members are"
              + " permanently lost, follow docs/operate/recovery.md#lost-quorum");
    }
  }

  /// The session closes the client of other options.
  private InspectionClient inspection(ClientOptions options) {
    return session().client(options).inspection();
  }
}
