package io.concordkv.plugin;

/// Checks logins with another system. Several threads call it at the same time. A call that exceeds
/// its time is interrupted.
public interface Authenticator extends AutoCloseable {
  /// Checks a login.
  ///
  /// @param name the user name after the slash, as the client sent it; never empty
  /// @param secret the password or token; never empty
  /// @throws Exception if the result is unknown, as during an outage
  LoginVerdict authenticate(String name, String secret) throws Exception;

  @Override
  default void close() {}
}
