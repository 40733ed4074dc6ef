package io.concordkv.member.config;

/// An unusable setting. The message names the setting, its origin and the remedy. It omits the
/// login of each URL, which may have a password.
public final class ConfigException extends RuntimeException {
  public ConfigException(String message) {
    super(message.replaceAll("://[^/\\s\"]*@", "://"), null, false, false);
  }
}
