package io.concordkv.member.options;

import io.concordkv.backup.schedule.BackupSchedule;
import io.concordkv.backup.store.BackupException;
import io.concordkv.base.crypt.EncryptionKeys;
import io.concordkv.member.config.ConfigException;
import io.concordkv.member.config.EncryptionSettings;
import io.concordkv.member.config.ServerSetting;
import io.concordkv.member.config.ServerSettings;
import io.concordkv.member.repository.TargetUrl;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The places to which the schedules of this member write.
///
/// @param targets by name
/// @param keys the keys for encryption, or null if backups are not encrypted
public record TargetOptions(Map<String, TargetUrl> targets, @Nullable EncryptionKeys keys) {
  public static final TargetOptions NONE = new TargetOptions(Map.of(), null);

  static TargetOptions of(ServerSettings settings) {
    var targets = targets(settings);
    return targets.isEmpty()
        ? NONE
        : new TargetOptions(targets, EncryptionSettings.backupKeys(settings::text));
  }

  /// Reads `--backup-target`. It opens no file and no target.
  public static Map<String, TargetUrl> targets(ServerSettings settings) {
    var origin = settings.origin(ServerSetting.BACKUP_TARGET);
    var targets = new TreeMap<String, TargetUrl>();
    for (var text : settings.list(ServerSetting.BACKUP_TARGET)) {
      var parts = text.split("=", 2);
      var name = parts[0].strip().toLowerCase(Locale.ROOT);
      if (parts.length < 2 || !name.matches("[a-z0-9][a-z0-9_-]{0,62}")) {
        throw new ConfigException(
            origin
                + " needs NAME=URL, such as nightly=s3://bucket/prefix. A name has letters, digits, '-' and '_'");
      }
      try {
        var url = TargetUrl.parse(parts[1]);
        if (targets.containsValue(url)
            || targets.put(name, url) != null
            || targets.size() > BackupSchedule.MAX_COUNT) {
          throw new ConfigException(
              origin
                  + " takes at most "
                  + BackupSchedule.MAX_COUNT
                  + " targets, each with a name and a place of its own");
        }
      } catch (BackupException invalid) {
        throw new ConfigException(origin + ", target " + name + ": " + invalid.reason());
      }
    }
    return targets;
  }
}
