package io.concordkv.cli.shell;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.CommandRun;
import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.command.GlobalOptions;
import io.concordkv.cli.print.ResultOutput;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.jline.terminal.impl.ExternalTerminal;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Commands without a server, from a script and at the prompt.
final class ShellTest {
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();

  private int script(String commands) {
    var in = new ByteArrayInputStream(commands.getBytes(StandardCharsets.UTF_8));
    return new ScriptRunner(session(in, Map.of()), new GlobalOptions()).run();
  }

  private CommandSession session(InputStream in, Map<String, String> environment) {
    var printer = new PrintStream(err, true, StandardCharsets.UTF_8);
    return new CommandSession(
        in, new ResultOutput(OutputStream.nullOutputStream()), printer, environment);
  }

  private String complaints() {
    return err.toString(StandardCharsets.UTF_8);
  }

  @Test
  void a_script_runs_to_its_end_and_returns_its_last_failure() {
    assertThat(script("")).isZero();
    assertThat(script("\ufeffhelp exit-codes\r\n\r\n# text\r\nbin/concord help put")).isZero();
    assertThat(complaints()).isEmpty();

    assertThat(script("get\nnonsense\nhelp put\n")).isEqualTo(1);
    assertThat(script("nonsense\nget\n")).isEqualTo(128);
    assertThat(complaints()).contains("That was line 1 of", "That was line 2 of");
  }

  @Test
  void endpoints_of_a_line_replace_those_of_the_shell() {
    var lines = "snapshot save --endpoints=c:1,d:1 --endpoints=e:1 a.db\nsnapshot save a.db\n";
    var ran =
        CommandRun.run(Map.of(), lines, List.of("--endpoints=a:1", "shell", "--endpoints=b:1"));
    assertThat(ran.err()).containsSubsequence("to save, not 3", "to save, not 2");
  }

  @Test
  void a_script_ends_at_exit() {
    assertThat(script("exit\nnonsense\n")).isZero();
    assertThat(script("exit later\nEXIT\nnonsense")).isEqualTo(128);
    assertThat(complaints()).contains("exit takes no argument").doesNotContain("nonsense");
  }

  private String talk(Typist typist, Map<String, String> environment) throws IOException {
    var session = session(InputStream.nullInputStream(), environment);
    try (var terminal =
        new ExternalTerminal(
            "test", "xterm", typist.keyboard(), typist.display(), StandardCharsets.UTF_8)) {
      new InteractivePrompt(session, new GlobalOptions()).talk(terminal);
    }
    return typist.screen();
  }

  @Test
  @Timeout(60)
  void each_line_of_a_pasted_block_is_a_command() throws IOException {
    var typist =
        new Typist()
            .types("concord> ", "\033[200~first one\nsecond 'o\rn'\r\nthird\033[201~\r")
            .types("\"third\"", "exit\r");
    assertThat(talk(typist, Map.of()))
        .contains("unknown command \"first\"", "quote ' is not closed", "command \"third\"");
  }

  @Test
  @Timeout(60)
  void an_interrupted_transaction_is_not_executed() throws IOException {
    var typist =
        new Typist()
            .types("concord> ", "txn\r")
            .types("... ", "\r")
            .types("... ", "put k v\r")
            .types("... ", "\003")
            .types("concord> ", "exit\r");
    assertThat(talk(typist, Map.of("CONCORD_ENDPOINTS", "127.0.0.1:1")))
        .contains("interrupted")
        .doesNotContain("Error");
  }

  @Test
  @Timeout(60)
  void passwords_are_neither_shown_nor_kept(@TempDir Path directory) throws IOException {
    var typist =
        new Typist()
            .types("concord> ", "user add alice\r")
            .types("Password of alice: ", "hunter2\r")
            .types("again for confirmation: ", "hunter3\r")
            .types("passwords are different", "user passwd alice --interactive=false\r")
            .types("Password: ", "hunter4\r")
            .types("cannot reach", "get a --user root\r")
            .types("Password: ", "hunter5\r")
            .types("cannot reach", "get a --user root:hunter6\r")
            .types("cannot reach", "exit\r");
    var environment =
        Map.of("CONCORD_ENDPOINTS", "127.0.0.1:1", "XDG_STATE_HOME", directory.toString());
    assertThat(talk(typist, environment).replace("hunter6", "")).doesNotContain("hunter");
    assertThat(Files.readString(directory.resolve("concord/history")))
        .contains("user add alice", "get a --user root")
        .doesNotContain("hunter");
  }

  @Test
  @Timeout(60)
  void an_end_of_input_before_the_prompt_counts() throws IOException {
    assertThat(talk(new Typist().types("leaves.", "\0"), Map.of())).contains("leaves.");
    assertThat(talk(new Typist().types("leaves.", "a\0\177\004"), Map.of())).contains("leaves.");
  }

  @Test
  @Timeout(60)
  void the_prompt_works_without_a_history_file(@TempDir Path directory) throws IOException {
    var file = Files.createFile(directory.resolve("file"));
    var typist = new Typist().types("concord> ", "exit\r");
    assertThat(talk(typist, Map.of("HOME", file.toString()))).contains("exit");
    assertThat(complaints()).contains("note: the history ends with this session").contains("file");
  }

  @Test
  void the_history_directory_must_be_absolute() {
    assertThat(HistoryFile.place(Map.of("XDG_STATE_HOME", "/s", "HOME", "/h")))
        .contains(Path.of("/s/concord/history"));
    assertThat(HistoryFile.place(Map.of("XDG_STATE_HOME", "s", "HOME", "/h")))
        .contains(Path.of("/h/.local/state/concord/history"));
    assertThat(HistoryFile.place(Map.of("HOME", ""))).isEmpty();
  }

  @Test
  void only_a_new_history_file_is_made_private(@TempDir Path directory) throws IOException {
    var file = directory.resolve("state/concord/history");
    assertThat(HistoryFile.prepare(file)).isTrue();
    assertThat(permissions(file)).isEqualTo("rw-------");

    var shared = Files.createFile(directory.resolve("shared"));
    Files.setPosixFilePermissions(shared, PosixFilePermissions.fromString("rw-rw-rw-"));
    var link = Files.createSymbolicLink(directory.resolve("link"), shared);
    assertThat(HistoryFile.prepare(link)).isTrue();
    assertThat(permissions(shared)).isEqualTo("rw-rw-rw-");
  }

  private static String permissions(Path file) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
  }
}
