package io.concordkv.cli.print;

import com.google.protobuf.ByteString;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.member.print.ShownText;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;

/// Writes results to the output: bytes unchanged, text as UTF-8. Other messages go to standard
/// error. A failure ends the command with a [CommandFailure].
public final class ResultOutput {
  private final OutputStream stream;
  private final boolean ofProcess;
  private final boolean terminal;

  public ResultOutput(OutputStream stream) {
    this(stream, false, false);
  }

  private ResultOutput(OutputStream stream, boolean ofProcess, boolean terminal) {
    this.stream = stream;
    this.ofProcess = ofProcess;
    this.terminal = terminal;
  }

  /// Writes to the standard output of this process, which `stream` leads to.
  public static ResultOutput ofProcess(OutputStream stream) {
    return new ResultOutput(stream, true, TerminalCheck.showsOutput());
  }

  /// Whether a child program that inherits the standard output writes to the same place.
  public boolean isOfProcess() {
    return ofProcess;
  }

  /// Writes bytes of users. On a terminal, control characters become visible escapes.
  public ResultOutput foreign(ByteString bytes) {
    return terminal ? text(ShownText.ofLines(bytes)) : bytes(bytes);
  }

  /// Writes a line with text of users, as [#foreign] does.
  public ResultOutput foreignLine(String text) {
    return line(terminal ? ShownText.of(text) : text);
  }

  public boolean isTerminal() {
    return terminal;
  }

  public ResultOutput text(String text) {
    return bytes(text.getBytes(StandardCharsets.UTF_8));
  }

  public ResultOutput line(String text) {
    return text(text).text("\n");
  }

  public ResultOutput bytes(byte[] bytes) {
    try {
      stream.write(bytes);
    } catch (IOException e) {
      throw failed(e);
    }
    return this;
  }

  public ResultOutput bytes(ByteString bytes) {
    try {
      bytes.writeTo(stream);
    } catch (IOException e) {
      throw failed(e);
    }
    return this;
  }

  public void flush() {
    try {
      stream.flush();
    } catch (IOException e) {
      throw failed(e);
    }
  }

  /// Flushes the output of a command that ended with `exit`, and returns the exit code. Reports an
  /// output failure here; it becomes the exit code if the command itself succeeded.
  public int finish(int exit, PrintStream err) {
    try {
      flush();
      return exit;
    } catch (CommandFailure failure) {
      return exit == ExitCode.OK.number() ? failure.tell(err) : exit;
    }
  }

  static CommandFailure failed(IOException why) {
    var reason = String.valueOf(why.getMessage());
    return reason.contains("Broken pipe")
        ? new CommandFailure(ExitCode.OUTPUT_CLOSED, "the reader closed the output")
        : new CommandFailure(ExitCode.IO, "cannot write the result: " + reason);
  }
}
