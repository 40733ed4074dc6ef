package io.concordkv.cli.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.crypt.Encryption;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.real.RealEnv;
import io.concordkv.cli.CommandRun;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.Options;
import io.concordkv.member.process.WalDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Commands recognize a directory although encryption changes the names of its files.
final class EncryptedDirectoryTest {
  @TempDir private Path directory;

  @BeforeEach
  void encrypt() throws IOException {
    var key = "first " + "5a".repeat(32);
    Encryption.use(
        directory, Encryption.keysInFile(Files.writeString(directory.resolve("keys"), key)));
  }

  @Test
  void a_member_with_data_gets_no_new_log() {
    var data = directory.resolve("data");
    RealEnv.filesUnder(data).open("identity", FileSystem.Mode.CREATE).close();

    assertThatThrownBy(() -> WalDirectory.link(data, directory.resolve("log").toString()))
        .hasMessageContaining("the log of this member is missing");
  }

  @Test
  void the_commands_for_embedded_stores_find_the_store() {
    var store = directory.resolve("store");
    ConcordDb.open(store, Options.DEFAULT).close();
    assertThat(store.resolve("STORE.enc")).exists();

    var backup = directory.resolve("backup");
    CommandRun.run("engine", "backup", store.toString(), backup.toString()).succeeded();
    CommandRun.run("engine", "compact", store.toString()).succeeded();
    assertThat(backup).isNotEmptyDirectory();
  }
}
