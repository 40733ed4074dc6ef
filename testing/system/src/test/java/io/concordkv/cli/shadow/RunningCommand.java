package io.concordkv.cli.shadow;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.print.ResultOutput;
import io.concordkv.cli.text.WordSplitter;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// A command that runs beside the test, in its process.
public final class RunningCommand implements AutoCloseable {
  private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
  private final CompletableFuture<Integer> exit = new CompletableFuture<>();
  private final Thread thread;

  public RunningCommand(TestCluster cluster, String line) {
    var words = new ArrayList<>(WordSplitter.of(line));
    words.add("--endpoints=" + cluster.endpoints());
    thread = Thread.ofPlatform().daemon().start(() -> run(words));
  }

  private void run(List<String> words) {
    var err = new PrintStream(printed, true, StandardCharsets.UTF_8);
    try (var session =
        new CommandSession(
            InputStream.nullInputStream(), new ResultOutput(printed), err, Map.of())) {
      exit.complete(LocalCommand.execute(session, words));
    }
  }

  String text() {
    return printed.toString(StandardCharsets.UTF_8);
  }

  public RunningCommand says(String wanted) {
    var text = Eventually.until(this::text, now -> now.contains(wanted) || exit.isDone());
    assertThat(text()).as(text).contains(wanted);
    return this;
  }

  public void endsWith(int code, String wanted) {
    var _ = Eventually.until(this::text, _ -> exit.isDone());
    assertThat(text()).contains(wanted);
    assertThat(exit.join()).as(text()).isEqualTo(code);
  }

  /// As a signal.
  @Override
  public void close() {
    thread.interrupt();
    var _ = Eventually.until(this::text, _ -> exit.isDone());
  }
}
