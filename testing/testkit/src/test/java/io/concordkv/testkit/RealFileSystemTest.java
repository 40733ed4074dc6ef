package io.concordkv.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.real.RealEnv;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RealFileSystemTest extends FileSystemContract {
  @TempDir Path directory;
  private RealEnv env;

  @BeforeEach
  void open() {
    env = RealEnv.open(directory.resolve("node/data"), "test", failure -> {});
  }

  @AfterEach
  void close() {
    env.close();
  }

  @Override
  FileSystem files() {
    return env.files();
  }

  /// A link between two file systems is impossible.
  @Test
  void a_file_is_copied_if_a_link_is_refused() throws Exception {
    var memory = Path.of("/dev/shm");
    assumeThat(memory).isDirectory();
    var elsewhere = Files.createTempFile(memory, "concord", "");
    try {
      assumeThat(Files.getFileStore(elsewhere)).isNotEqualTo(Files.getFileStore(directory));
      Files.writeString(elsewhere, "content");
      var target = directory.resolve("copy");
      var all = RealEnv.filesIn(directory.getRoot());
      all.link(elsewhere.toString(), target.toString());
      assertThat(target).hasContent("content");
      assertThatThrownBy(() -> all.link(elsewhere.toString(), target.toString()))
          .isInstanceOfSatisfying(
              FileException.class,
              refused -> assertThat(refused.kind()).isEqualTo(FileException.Kind.EXISTS));
      assertThat(target).hasContent("content");
    } finally {
      Files.delete(elsewhere);
    }
  }

  @Test
  void only_the_owner_can_read_directories() throws Exception {
    files().createDirectories("a/b");
    for (var made : new String[] {"node", "node/data", "node/data/a", "node/data/a/b"}) {
      var permissions = Files.getPosixFilePermissions(directory.resolve(made));
      assertThat(PosixFilePermissions.toString(permissions)).isEqualTo("rwx------");
    }
  }
}
