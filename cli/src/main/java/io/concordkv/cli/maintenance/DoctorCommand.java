package io.concordkv.cli.maintenance;

import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.Credentials;
import io.concordkv.client.inspection.InspectionClient;
import io.concordkv.proto.v1.DiagnoseResponse;
import io.concordkv.proto.v1.DiagnoseResponse.Health;
import io.concordkv.proto.v1.SilentMember;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Prints the verdict and the findings of `Inspection/Diagnose`.
@Command(
    name = "doctor",
    description = {
      "Check the cluster, and print each problem with its cause and remedy",
      "It needs no quorum. The exit code is 1 for a serious finding."
    })
public final class DoctorCommand extends ClientCommand {
  @Option(
      names = "--strict",
      description = "exit with 1 for a warning, too, such as one dead member")
  private boolean strict;

  @Override
  public void run() {
    refuse(OutputFormat.FIELDS);
    var given = options().client(session()).withKeyspace("default");
    var diagnosis = diagnose(given);
    // The first call between two members also opens their connection, which can exceed the limit.
    if (diagnosis.getCluster().getSilentList().stream()
        .anyMatch(silent -> silent.getReason() == SilentMember.Reason.TIMEOUT)) {
      diagnosis = diagnose(given);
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
    try {
      return given.credentials() instanceof Credentials.Password
          ? withPassword(given)
          : inspection(given).diagnose();
    } catch (ClientException.Rejected refused) {
      if (refused.isUnsupported()) {
        throw new CommandFailure(
            ExitCode.ERROR,
            refused.endpoint()
                + " runs etcd or an older release, which has no diagnosis; try: concord status --all -w table");
      }
      throw refused;
    }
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
          "the member knows no leader, and a login with a password needs a quorum. Start the missing"
              + " members. Until then, only a client certificate of root (--cert) or a token from"
              + " before the failure (--auth-jwt-token) gets the diagnosis");
    }
  }

  /// The session closes the client of other options.
  private InspectionClient inspection(ClientOptions options) {
    return session().client(options).inspection();
  }
}
