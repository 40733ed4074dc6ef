package io.concordkv.base.real;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class FullDiskTest {
  private static final Path DEVICE = Path.of("/dev/full");

  /// Prints the message for a full disk in the language of this process.
  public static void main(String[] arguments) {
    try (var file = RealEnv.filesIn(Path.of("/dev")).open("full", FileSystem.Mode.WRITE)) {
      file.write(0, ByteBuffer.allocate(1));
    } catch (FileException full) {
      System.out.println(full.kind() + " " + full.getMessage());
    }
  }

  @Test
  void a_full_disk_is_detected_in_any_language() throws Exception {
    assumeTrue(Files.isWritable(DEVICE), "this platform has no device that is always full");
    for (var language : new String[] {"en", "de", "ja"}) {
      assertThat(tell(language)).as(language).startsWith(FileException.Kind.NO_SPACE.name());
    }
  }

  private static String tell(String language) throws IOException, InterruptedException {
    var java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    var builder =
        new ProcessBuilder(
            java, "-cp", System.getProperty("java.class.path"), FullDiskTest.class.getName());
    builder.environment().put("LC_ALL", "C.UTF-8");
    builder.environment().put("LANGUAGE", language);
    var process = builder.redirectErrorStream(true).start();
    var told = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor(1, TimeUnit.MINUTES)).isTrue();
    return told;
  }

  @Test
  void a_quota_counts_as_a_full_disk_and_other_failures_do_not() {
    assertThat(kind("Input/output error")).isEqualTo(FileException.Kind.FAILED);
    assertThat(kind("Disk quota exceeded")).isEqualTo(FileException.Kind.NO_SPACE);
    assertThat(kind("No space left on device")).isEqualTo(FileException.Kind.NO_SPACE);
  }

  private static FileException.Kind kind(String message) {
    return RealFileSystem.failure("write", "file", new IOException(message)).kind();
  }
}
