package io.concordkv.cli.plugin;

import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.InProcessServer;
import io.concordkv.member.options.ServerOptions;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/// The members `n0` to `n2` in this process. Each has a plugin directory of its own.
final class PluginMembers extends TestCluster {
  static final Duration PATIENCE = READY;

  PluginMembers(Path directory, int size) throws IOException {
    super(directory, LoopbackPorts.free(2 * size), "--bcrypt-cost=4");
    withNames("n0", "n1", "n2");
    for (int i = 0; i < size; i++) {
      Files.createDirectories(plugins(i));
    }
    var shipped = Path.of(System.getProperty("concord.root", "../.."), "plugins/target/shipped");
    System.setProperty("concord.plugins", shipped.toAbsolutePath().toString());
  }

  Path plugins(int member) {
    return dataDirectory(member).resolveSibling("plugins" + member);
  }

  private List<String> withPlugins(int member, String... more) {
    return Stream.concat(Stream.of(more), Stream.of("--plugin-dir=" + plugins(member), all()))
        .toList();
  }

  /// Reads the flags as a start does.
  ServerOptions parse(int member, String... more) {
    return InProcessServer.options(arguments(member, withPlugins(member, more)));
  }

  void start(int member, String... more) {
    startInProcess(member, withPlugins(member, more).toArray(String[]::new));
  }
}
