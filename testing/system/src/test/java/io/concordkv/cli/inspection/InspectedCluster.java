package io.concordkv.cli.inspection;

import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.Ran;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import java.util.ArrayList;
import java.util.List;

/// The cluster of [InspectionIT], for the cases of each subject.
public interface InspectedCluster {
  TestCluster running();

  /// A client of the default keyspace at all members.
  default ConcordClient client() {
    return running().client();
  }

  /// Returns a new client at one member, which the caller closes.
  default ConcordClient clientAt(int member, String keyspace) {
    return ConcordClient.open(
        ClientOptions.of(running().endpoint(member).text())
            .withKeyspace(keyspace)
            .withCallTimeout(TestCluster.READY));
  }

  /// Runs `concord` at all members.
  default Ran concord(String... words) {
    var all =
        new ArrayList<>(List.of("--endpoints=" + running().endpoints(), "--command-timeout=60s"));
    all.addAll(List.of(words));
    return LocalCommand.run(all.toArray(String[]::new));
  }
}
