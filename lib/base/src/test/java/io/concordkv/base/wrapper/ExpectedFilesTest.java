package io.concordkv.base.wrapper;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.env.FileSystem.Mode;
import io.concordkv.base.real.RealEnv;
import io.concordkv.base.wrapper.ExpectedFiles.Loss;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ExpectedFilesTest {
  @TempDir Path directory;

  private ExpectedFiles files() {
    return new ExpectedFiles(RealEnv.filesIn(directory), path -> !path.startsWith("other"));
  }

  private void replace(String name) throws IOException {
    var copy = Files.copy(directory.resolve(name), directory.resolve("other-copy"));
    Files.move(copy, directory.resolve(name), StandardCopyOption.REPLACE_EXISTING);
  }

  @Test
  void a_file_must_keep_its_identity_only_while_it_is_open_for_writing() throws IOException {
    var files = files();
    try (var _ = files.open("log", Mode.CREATE)) {
      assertThat(files.findLoss(List.of())).isEmpty();
      replace("log");
      assertThat(files.findLoss(List.of())).contains(new Loss("log", false));
    }
    assertThat(files.findLoss(List.of())).isEmpty();
  }

  @Test
  void an_open_or_locked_file_that_an_older_copy_overwrites_is_replaced() throws Exception {
    var files = files();
    try (var manifest = files.open("manifest", Mode.CREATE);
        var _ = files.lock("lock")) {
      manifest.write(0, ByteBuffer.allocate(100));
      assertThat(files.findLoss(List.of())).isEmpty();
      manifest.truncate(50);
      assertThat(files.findLoss(List.of())).isEmpty();
      Files.write(directory.resolve("manifest"), new byte[20]);
      assertThat(files.findLoss(List.of())).contains(new Loss("manifest", false));
      // A member that has stopped leaves its lock file empty.
      Files.write(directory.resolve("lock"), new byte[0]);
      assertThat(files.findLoss(List.of())).contains(new Loss("lock", false));
    }
  }

  @Test
  void each_of_many_files_is_checked_in_turn_and_urgent_ones_always() throws IOException {
    var files = files();
    for (int i = 1000; i < 2200; i++) {
      files.open("t" + i, Mode.CREATE).close();
    }
    files.open("other", Mode.CREATE).close();
    Files.delete(directory.resolve("other"));
    Files.delete(directory.resolve("t2199"));
    var loss = new Loss("t2199", true);
    assertThat(files.findLoss(List.of())).isEmpty();
    assertThat(files.findLoss(List.of("t219"))).contains(loss);
    assertThat(files.findLoss(List.of())).contains(loss);
  }

  @Test
  void the_changes_of_its_owner_are_no_loss_whenever_the_check_runs() {
    var files = files();
    var owner =
        CompletableFuture.runAsync(() -> {
          for (int i = 0; i < 2000; i++) {
            try (var _ = files.open("new", Mode.CREATE)) {
              files.rename("new", "current");
            }
            files.open("current", Mode.READ).close();
            if (i % 2 == 0) {
              files.delete("current");
            }
          }
        });
    while (!owner.isDone()) {
      assertThat(files.findLoss(List.of())).isEmpty();
    }
    owner.join();
  }
}
