package io.concordkv.cli.config;

/// An unusable setting. The message names the setting, its origin and the remedy.
public final class ConfigException extends RuntimeException {
  public ConfigException(String message) {
    super(message, null, false, false);
  }
}
