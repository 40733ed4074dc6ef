package io.concordkv.cli.readiness;

import io.concordkv.cli.readiness.CheckResult.Status;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.v1.DiagnoseResponse;
import java.util.EnumMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/// The results of all checks, in their order.
public record ProductionReport(Map<ProductionCheck, CheckResult> results) {
  /// Asks the cluster for the facts that `diagnosis` lacks, and judges them.
  ///
  /// @param clients returns a client, which the caller closes
  public static ProductionReport of(
      DiagnoseResponse diagnosis,
      ClientOptions options,
      Function<ClientOptions, ConcordClient> clients,
      Set<ProductionCheck> waived) {
    return of(new AskedCluster(diagnosis, options, clients), waived);
  }

  static ProductionReport of(ProductionFacts facts, Set<ProductionCheck> waived) {
    return each(
        waived,
        check -> {
          try {
            return check.judge(facts);
          } catch (ClientException failure) {
            return unanswered(failure);
          }
        });
  }

  /// Returns the report for a cluster that gives no diagnosis.
  public static ProductionReport refused(ClientException failure, Set<ProductionCheck> waived) {
    return each(waived, _ -> unanswered(failure));
  }

  private static ProductionReport each(
      Set<ProductionCheck> waived, Function<ProductionCheck, CheckResult> judge) {
    var results = new EnumMap<ProductionCheck, CheckResult>(ProductionCheck.class);
    for (var check : ProductionCheck.values()) {
      results.put(
          check,
          waived.contains(check)
              ? new CheckResult(Status.WAIVED, "Not checked.", "")
              : judge.apply(check));
    }
    return new ProductionReport(results);
  }

  private static CheckResult unanswered(ClientException failure) {
    var nextStep = "Run concord doctor, and correct its findings.";
    if (failure instanceof ClientException.Rejected refused) {
      if (refused.isUnsupported()) {
        return CheckResult.unknown(
            refused.endpoint() + " runs etcd.", "Name a ConcordKV member with --endpoints.");
      } else if (needsRoot(refused)) {
        nextStep = "Log in as a user with the role root, as with --user=root.";
      }
    }
    return CheckResult.unknown("The call failed: " + failure.getMessage() + ".", nextStep);
  }

  /// Whether a call was refused because the caller is not the cluster's root.
  public static boolean needsRoot(ClientException.Rejected refused) {
    return Set.of("USER_EMPTY", "USER_NOT_FOUND", "PERMISSION_DENIED")
        .contains(refused.errorName());
  }

  /// Whether each check has passed, or is waived.
  public boolean isReady() {
    return count(Status.FAILED) + count(Status.UNKNOWN) == 0;
  }

  public String verdict() {
    return "%s for production: %d passed, %d failed, %d could not be checked, %d waived"
        .formatted(
            isReady() ? "Ready" : "Not ready",
            count(Status.PASSED),
            count(Status.FAILED),
            count(Status.UNKNOWN),
            count(Status.WAIVED));
  }

  private long count(Status status) {
    return results.values().stream().filter(result -> result.status() == status).count();
  }
}
