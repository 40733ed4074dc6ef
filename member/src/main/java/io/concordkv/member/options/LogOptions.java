package io.concordkv.member.options;

import io.concordkv.edge.wire.SlowCallRules;
import io.concordkv.member.config.ConfigException;
import io.concordkv.member.config.ServerSetting;
import io.concordkv.member.config.ServerSettings;
import java.util.List;
import java.util.Locale;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Level, format and destinations of the server log.
///
/// @param level minimum level of log lines
/// @param json whether lines are JSON objects, as etcd writes them; otherwise they are text
/// @param standardOutput whether lines go to standard output
/// @param standardError whether lines go to standard error
/// @param files paths of files to which lines are appended
/// @param rotation the rule for the only file, or null if it grows without a limit
/// @param slowCalls the calls that are reported as slow
public record LogOptions(
    Level level,
    boolean json,
    boolean standardOutput,
    boolean standardError,
    List<String> files,
    @Nullable LogRotation rotation,
    SlowCallRules slowCalls) {
  /// The levels of `--log-level`. Those of etcd above ERROR, which end the process, count as ERROR.
  public enum Level {
    DEBUG,
    INFO,
    WARN,
    ERROR
  }

  /// Values that mean standard error. A service manager forwards it to its journal.
  private static final List<String> USUAL = List.of("default", "stderr", "systemd/journal");

  static LogOptions of(ServerSettings settings) {
    requireZap(settings);
    var outputs = new TreeSet<>(settings.list(ServerSetting.LOG_OUTPUTS));
    boolean output = outputs.remove("stdout");
    boolean error = outputs.removeAll(USUAL);
    var files = List.copyOf(outputs);
    var rotation =
        settings.flag(ServerSetting.ENABLE_LOG_ROTATION) ? LogRotation.of(settings) : null;
    if (rotation != null && files.size() != 1) {
      throw new ConfigException(
          settings.origin(ServerSetting.ENABLE_LOG_ROTATION)
              + " needs exactly one file in --log-outputs, as --log-outputs=/var/log/etcd.log");
    }
    return new LogOptions(
        level(settings), json(settings), output, error, files, rotation, slowCalls(settings));
  }

  /// 0 stands for the default, as in etcd.
  private static SlowCallRules slowCalls(ServerSettings settings) {
    var call = settings.duration(ServerSetting.WARNING_UNARY_REQUEST_DURATION);
    return new SlowCallRules(
        call.isZero() ? SlowCallRules.DEFAULT.call() : call,
        settings.duration(ServerSetting.WARNING_APPLY_DURATION));
  }

  private static void requireZap(ServerSettings settings) {
    var logger = settings.text(ServerSetting.LOGGER);
    if (!logger.equals("zap")) {
      throw new ConfigException(
          "%s: there is no logger \"%s\": leave it out, or use zap"
              .formatted(settings.origin(ServerSetting.LOGGER), logger));
    }
  }

  /// Whether the settings choose JSON lines.
  ///
  /// @throws ConfigException if the format is unknown
  public static boolean json(ServerSettings settings) {
    return switch (settings.text(ServerSetting.LOG_FORMAT)) {
      case "" -> settings.likeEtcd();
      case "json" -> true;
      case "console" -> false;
      default ->
          throw new ConfigException(
              "%s: \"%s\" is not a log format: choose json or console"
                  .formatted(
                      settings.origin(ServerSetting.LOG_FORMAT),
                      settings.text(ServerSetting.LOG_FORMAT)));
    };
  }

  private static Level level(ServerSettings settings) {
    var text = settings.text(ServerSetting.LOG_LEVEL);
    return switch (text.toLowerCase(Locale.ROOT)) {
      case "debug" -> Level.DEBUG;
      case "info" -> Level.INFO;
      case "warn" -> Level.WARN;
      case "error", "dpanic", "panic", "fatal" -> Level.ERROR;
      default ->
          throw new ConfigException(
              "%s: \"%s\" is not a level: choose debug, info, warn or error"
                  .formatted(settings.origin(ServerSetting.LOG_LEVEL), text));
    };
  }
}
