package io.concordkv.cli.backup;

import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.client.ConcordClient;
import io.concordkv.transport.LoopbackPorts;
import java.nio.file.Path;
import java.time.Duration;

/// A cluster of one member in the process of the test.
final class SingleMember extends TestCluster {
  static final Duration PATIENCE = READY;

  final ConcordClient client;

  SingleMember(Path directory, String... more) {
    super(directory, LoopbackPorts.free(2), "--bcrypt-cost=4");
    asSingle().startInProcess(0, more);
    client = client(options(0));
  }

  String value(String keyspace, String key) {
    return ok("get --print-value-only --keyspace", keyspace, key);
  }
}
