package io.concordkv.member.config;

import io.concordkv.base.ConcordException;
import io.concordkv.base.crypt.Encryption;
import io.concordkv.base.crypt.EncryptionKeys;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The keys for all files of this process, from the settings of a server or the environment of
/// another command.
public final class EncryptionSettings {
  private static final String PREFIX = "CONCORD_";

  private EncryptionSettings() {}

  /// Encrypts the files of a server if its settings name keys.
  public static void use(ServerSettings settings) {
    use(
        settings.text(ServerSetting.ENCRYPTION_KEY_FILE),
        settings.text(ServerSetting.ENCRYPTION_KEY_COMMAND));
  }

  /// Lets any other command read and write encrypted files if the environment names keys.
  static void use(Map<String, String> environment) {
    use(
        environment.getOrDefault(PREFIX + ServerSetting.ENCRYPTION_KEY_FILE.name(), ""),
        environment.getOrDefault(PREFIX + ServerSetting.ENCRYPTION_KEY_COMMAND.name(), ""));
  }

  /// The keys for backups: their own, or else those for files. Returns null if there are none.
  public static @Nullable EncryptionKeys backupKeys(Function<ServerSetting, String> settings) {
    var own = settings.apply(ServerSetting.BACKUP_KEY_FILE);
    return own.isEmpty()
        ? readKeys(
            settings.apply(ServerSetting.ENCRYPTION_KEY_FILE),
            settings.apply(ServerSetting.ENCRYPTION_KEY_COMMAND))
        : readKeys(own, "");
  }

  private static @Nullable EncryptionKeys readKeys(String file, String command) {
    try {
      return keys(file, command);
    } catch (ConcordException unreadable) {
      throw new ConfigException(String.valueOf(unreadable.getMessage()));
    }
  }

  private static void use(String file, String command) {
    var keys = readKeys(file, command);
    if (keys != null) {
      Encryption.use(Path.of("").toAbsolutePath().getRoot(), keys);
    }
  }

  private static @Nullable EncryptionKeys keys(String file, String command) {
    if (!file.isEmpty() && !command.isEmpty()) {
      throw new ConfigException(
          "--encryption-key-file and --encryption-key-command are mutually exclusive: give one");
    }
    if (!file.isEmpty()) {
      return Encryption.keysInFile(Path.of(file));
    }
    return command.isEmpty() ? null : Encryption.keysFromCommand(command);
  }
}
