package io.concordkv.cli.inspection;

import io.concordkv.cli.cluster.TestCluster;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Runs the cases of all subjects on one cluster of three members without authentication. Each
/// subject is an interface with default test methods. A case uses keys and keyspaces of its own,
/// and stops no member.
class InspectionIT
    implements ClientCases,
        BrowsingCases,
        LoadCases,
        DescriptionCases,
        TransactionCases,
        LeaseCases,
        SecurityCases {
  @RegisterExtension
  static final TestCluster RUNNING =
      TestCluster.of(
          "inspection",
          3,
          "--bcrypt-cost=4",
          "--audit-log-dir={data}-audit",
          "--warning-unary-request-duration=1us");

  @Override
  public TestCluster running() {
    return RUNNING;
  }
}
