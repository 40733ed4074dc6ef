package io.concordkv.cli.print;

import io.concordkv.cli.outcome.ExitCode;
import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import org.jspecify.annotations.Nullable;

/// Standard output of the process. It records the first failure, because [PrintStream] does not
/// report failures to its callers.
public final class StandardOutput extends OutputStream {
  private final OutputStream file = new FileOutputStream(FileDescriptor.out);
  private volatile @Nullable IOException failure;

  private StandardOutput() {}

  /// Installs a new instance below [System#out].
  public static StandardOutput install() {
    var output = new StandardOutput();
    System.setOut(new PrintStream(new BufferedOutputStream(output), true, System.out.charset()));
    return output;
  }

  @Override
  public void write(int single) throws IOException {
    write(new byte[] {(byte) single}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    try {
      file.write(bytes, offset, length);
    } catch (IOException e) {
      failure = failure == null ? e : failure;
      throw e;
    }
  }

  /// Returns the exit code of a command that ended with `exit`. Reports an output failure here; it
  /// becomes the exit code if the command itself succeeded.
  public int finish(int exit, PrintStream err) {
    System.out.flush();
    var why = failure;
    return why == null || exit != ExitCode.OK.number() ? exit : ResultOutput.failed(why).tell(err);
  }
}
