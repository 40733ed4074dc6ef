package io.concordkv.member.options;

import io.concordkv.edge.audit.AuditRules;
import io.concordkv.edge.audit.AuditRules.Scope;
import io.concordkv.member.config.ConfigException;
import io.concordkv.member.config.ServerSetting;
import io.concordkv.member.config.ServerSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Locale;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/// The settings of the audit log.
public final class AuditSettings {
  private static final int MIN_KEY_BYTES = 16;
  private static final int MAX_KEY_BYTES = 4096;
  private static final long MIN_FILE_BYTES = 64 << 10;

  private AuditSettings() {}

  /// Null if there is no audit log.
  static @Nullable AuditRules of(ServerSettings settings) {
    if (!settings.given(ServerSetting.AUDIT_LOG_DIR)) {
      return null;
    }
    long fileBytes = settings.number(ServerSetting.AUDIT_LOG_FILE_BYTES, MIN_FILE_BYTES, 1L << 40);
    var age = settings.duration(ServerSetting.AUDIT_LOG_FILE_AGE);
    if (age.toSeconds() < 1) {
      throw new ConfigException("--audit-log-file-age must be at least 1s");
    }
    var keyFile = settings.text(ServerSetting.AUDIT_LOG_KEY_FILE);
    return new AuditRules(
        Path.of(settings.text(ServerSetting.AUDIT_LOG_DIR)),
        scope(settings.text(ServerSetting.AUDIT_LOG)),
        fileBytes,
        age,
        settings.number(ServerSetting.AUDIT_LOG_TOTAL_BYTES, 2 * fileBytes, Long.MAX_VALUE / 2),
        keyFile.isEmpty() ? null : key(Path.of(keyFile)),
        settings.flag(ServerSetting.AUDIT_LOG_REQUIRED));
  }

  private static Scope scope(String text) {
    return Arrays.stream(Scope.values())
        .filter(scope -> scope.name().toLowerCase(Locale.ROOT).equals(text))
        .findFirst()
        .orElseThrow(() ->
            new ConfigException("--audit-log is writes, all or denied, not \"" + text + "\""));
  }

  /// The key in `file`: all its bytes without white space at the end.
  public static SecretKeySpec key(Path file) {
    try (var in = Files.newInputStream(file)) {
      var bytes = in.readNBytes(MAX_KEY_BYTES + 1);
      int length = bytes.length;
      while (length > 0 && bytes[length - 1] >= 0 && bytes[length - 1] <= ' ') {
        length--;
      }
      if (length < MIN_KEY_BYTES || length > MAX_KEY_BYTES) {
        throw new ConfigException(
            "the key of the audit log in "
                + file
                + " must have "
                + MIN_KEY_BYTES
                + " to "
                + MAX_KEY_BYTES
                + " bytes");
      }
      return new SecretKeySpec(bytes, 0, length, "HmacSHA256");
    } catch (IOException failed) {
      throw new ConfigException("cannot read the key of the audit log: " + failed);
    }
  }
}
