package io.concordkv.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.cipher.BackgroundEncryption;
import io.concordkv.base.cipher.BackgroundEncryption.Pass;
import io.concordkv.base.cipher.EncryptedFileSystem;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.FileSystem.Mode;
import io.concordkv.base.env.StoredFile;
import io.concordkv.base.wrapper.ForwardingEnv;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Plain files become encrypted while their owner uses them, and no crash loses one.
final class BackgroundEncryptionTest {
  private static final Duration LONG = Duration.ofSeconds(30);
  private static final String COPY = "d/background.enc-new";

  private record Encrypted(Env env, FileSystem files) implements ForwardingEnv {}

  private Simulation simulation = withPlainFile(1);
  private final List<Pass> passes = new ArrayList<>();

  private static Simulation withPlainFile(long seed) {
    var simulation = new Simulation(seed).withoutFaultSites();
    var files = simulation.env("n").files();
    files.createDirectories("d");
    write(files, "d/a", "secret");
    write(files, "lock", "");
    files.syncDirectory("d");
    files.syncDirectory("");
    return simulation;
  }

  private static void write(FileSystem files, String path, String text) {
    try (var file = files.open(path, Mode.WRITE)) {
      file.write(0, ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)));
      file.sync();
    }
  }

  private static String read(StoredFile file) {
    var bytes = ByteBuffer.allocate((int) file.size());
    file.read(0, bytes);
    return new String(bytes.array(), StandardCharsets.UTF_8);
  }

  private static String read(FileSystem files, String path) {
    try (var file = files.open(path, Mode.READ)) {
      return read(file);
    }
  }

  private FileSystem start() {
    var env = simulation.env("n");
    var files = new EncryptedFileSystem(env.files(), SimEncryption.key("k"), env::entropy);
    BackgroundEncryption.start(new Encrypted(env, files), "d"::equals, passes::add);
    return files;
  }

  private List<String> paths() {
    return simulation.disk("n").paths();
  }

  private FileSystem startAndAwaitCopy() {
    var files = start();
    assertThat(simulation.runUntil(() -> paths().contains(COPY), LONG)).isTrue();
    return files;
  }

  @Test
  void an_open_reader_continues_with_the_copy() {
    try (var reader = start().open("d/a", Mode.READ)) {
      simulation.runFor(LONG);
      assertThat(paths()).containsExactly("d/a.enc", "lock");
      assertThat(read(reader)).isEqualTo("secret");
      assertThat(simulation.disk("n").openFiles("d/a.enc")).isEqualTo(1);
      assertThat(simulation.disk("n").openFiles("d/a")).isEqualTo(1);
    }
    assertThat(passes).containsExactly(new Pass(1, null), new Pass(0, null));
  }

  @Test
  void a_file_that_is_deleted_with_its_directory_stays_deleted() {
    var files = startAndAwaitCopy();
    files.delete("d/a");
    files.syncDirectory("d");
    files.delete("d");
    simulation.runFor(LONG);
    assertThat(paths()).containsExactly("lock");
  }

  @Test
  void a_file_that_is_renamed_meanwhile_is_encrypted_under_its_new_name() {
    var files = startAndAwaitCopy();
    files.rename("d/a", "d/b");
    simulation.runFor(LONG);
    assertThat(paths()).containsExactly("d/b.enc", "lock");
    assertThat(read(files, "d/b")).isEqualTo("secret");
  }

  @Test
  void a_file_that_is_written_meanwhile_keeps_the_new_content() {
    var files = startAndAwaitCopy();
    write(files, "d/a", "latest");
    simulation.runFor(LONG);
    assertThat(paths()).containsExactly("d/a.enc", "lock");
    assertThat(read(files, "d/a")).isEqualTo("latest");
  }

  @Test
  void a_full_disk_only_delays_the_encryption() {
    simulation.disk("n").limitSpace(1);
    var files = start();
    simulation.runFor(LONG);
    assertThat(passes).singleElement().matches(pass -> pass.failure() != null);
    assertThat(read(files, "d/a")).isEqualTo("secret");
    simulation.disk("n").limitSpace(1 << 30);
    simulation.runFor(LONG.multipliedBy(2));
    assertThat(paths()).containsExactly("d/a.enc", "lock");
  }

  @Test
  void a_power_cut_at_any_operation_loses_nothing() {
    for (int run = 0; run < 400; run++) {
      simulation = withPlainFile(run);
      var _ = start();
      simulation.disk("n").powerCutAtOperation(1 + run % 50);
      simulation.runFor(LONG);
      simulation.disk("n").spare();
      simulation.powerCut("n");
      var files = start();
      simulation.runFor(LONG);
      assertThat(read(files, "d/a")).isEqualTo("secret");
      assertThat(paths()).containsExactly("d/a.enc", "lock");
    }
  }
}
