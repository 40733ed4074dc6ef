package io.concordkv.member.options;

import io.concordkv.member.config.ConfigException;
import io.concordkv.member.config.ServerSetting;
import io.concordkv.member.config.ServerSettings;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// The rule by which a log file is replaced by a new one: the value of
/// `--log-rotation-config-json`.
///
/// @param megabytes size of a file that is replaced
/// @param days the age at which a replaced file is deleted, or 0 for no limit
/// @param backups the number of replaced files to keep, or 0 for no limit
/// @param localTime whether the names of replaced files have the local time instead of UTC
/// @param compress whether replaced files are compressed
public record LogRotation(
    int megabytes, int days, int backups, boolean localTime, boolean compress) {
  private static final int DEFAULT_MEGABYTES = 100;

  static LogRotation of(ServerSettings settings) {
    var text = settings.text(ServerSetting.LOG_ROTATION_CONFIG_JSON);
    try {
      var json = JsonMapper.shared().readTree(text);
      int megabytes = number(json, "maxsize");
      return new LogRotation(
          megabytes == 0 ? DEFAULT_MEGABYTES : megabytes,
          number(json, "maxage"),
          number(json, "maxbackups"),
          field(json, "localtime").asBoolean(false),
          field(json, "compress").asBoolean(false));
    } catch (JacksonException | IllegalArgumentException e) {
      throw new ConfigException(
          "%s: \"%s\" is not of the form {\"maxsize\": 100, \"maxage\": 0, \"maxbackups\": 0, \"localtime\": false, \"compress\": false}, with numbers that are not negative"
              .formatted(settings.origin(ServerSetting.LOG_ROTATION_CONFIG_JSON), text));
    }
  }

  /// Go ignores the case of names, and takes the last of equal ones.
  private static JsonNode field(JsonNode json, String name) {
    var found = json.path(name);
    for (var each : json.properties()) {
      found = each.getKey().equalsIgnoreCase(name) ? each.getValue() : found;
    }
    return found;
  }

  private static int number(JsonNode json, String name) {
    int number = field(json, name).asInt(0);
    if (number < 0) {
      throw new IllegalArgumentException(name);
    }
    return number;
  }
}
