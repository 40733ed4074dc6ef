package io.concordkv.cli.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.programs.Ran;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// A command that runs on a thread of this process until it fails or is closed.
final class BackgroundCommand implements AutoCloseable {
  private final CompletableFuture<Ran> result = new CompletableFuture<>();
  private final Thread thread;

  BackgroundCommand(DataServer server, String... words) {
    var all = new ArrayList<>(List.of(words));
    all.addAll(0, List.of("--dial-timeout=60s", "--command-timeout=60s"));
    if (all.stream().noneMatch(word -> word.startsWith("--endpoints="))) {
      all.addFirst("--endpoints=" + server.url);
    }
    var environment =
        Map.of(
            "WEBHOOK_SECRET",
            WebhookReceiver.SECRET,
            "CONCORD_PLUGIN_DIR",
            DataServer.ROOT.resolve("plugins/target/shipped").toString());
    thread =
        Thread.ofPlatform()
            .daemon()
            .start(() -> result.complete(LocalCommand.run(environment, "", all)));
  }

  /// @param file the text of the file of the sink
  static BackgroundCommand sink(DataServer server, String file, String... flags)
      throws IOException {
    var path = Files.writeString(Files.createTempFile(server.directory, "sink", ".yaml"), file);
    return new BackgroundCommand(
        server,
        Stream.concat(Stream.of("sink", "run", path.toString()), Stream.of(flags))
            .toArray(String[]::new));
  }

  Ran ended() {
    return result.orTimeout(60, TimeUnit.SECONDS).join();
  }

  /// Waits for a failure, and returns its text.
  String failure() {
    assertThat(ended().exit()).isEqualTo(1);
    return ended().err();
  }

  Ran stop() {
    thread.interrupt();
    return ended();
  }

  @Override
  public void close() {
    stop().succeeded();
  }
}
