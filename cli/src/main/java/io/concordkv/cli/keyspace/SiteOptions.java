package io.concordkv.cli.keyspace;

import io.concordkv.proto.v1.DatacenterNames;
import io.concordkv.proto.v1.Keyspace;
import io.concordkv.proto.v1.KeyspaceSettings;
import java.io.PrintStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options of `keyspace create` and `alter` about datacenters.
final class SiteOptions {
  @Option(
      names = "--datacenters",
      paramLabel = "NAME,...",
      description = "store the data only in these datacenters; empty: in any")
  private @Nullable String datacenters;

  @Option(
      names = "--leader-in",
      paramLabel = "NAME,...",
      description = "preferred datacenters for leaders, in order; empty: any")
  private @Nullable String leaderIn;

  void addTo(KeyspaceSettings.Builder settings) {
    if (datacenters != null) {
      settings.setDatacenters(names(datacenters));
    }
    if (leaderIn != null) {
      settings.setLeaderIn(names(leaderIn));
    }
  }

  private static DatacenterNames names(String text) {
    return DatacenterNames.newBuilder()
        .addAllNames(Stream.of(text.split(",")).filter(name -> !name.isBlank()).toList())
        .build();
  }

  /// Warns of the datacenters whose loss stops a keyspace.
  static void warn(Keyspace result, PrintStream err) {
    if (result.getCriticalDatacentersCount() > 0) {
      err.printf(
          "warning: %s stops if the datacenter %s is lost. To survive this, it needs replicas in three datacenters, or equal numbers in two and a witness in a third%n",
          result.getName(), String.join(" or ", result.getCriticalDatacentersList()));
    }
  }
}
