package io.concordkv.node.api;

/// What a client sent to prove its identity.
public sealed interface CallerCredentials {
  record None() implements CallerCredentials {}

  /// The token of a login.
  record Token(String text) implements CallerCredentials {
    /// A token is a secret.
    @Override
    public String toString() {
      return "Token";
    }
  }

  /// The subject of a client certificate that the server has verified.
  record Certificate(String user) implements CallerCredentials {}

  /// A verified certificate that is bound to a keyspace. It proves no user of any other one.
  ///
  /// @param keyspace the id of the keyspace
  /// @param user the user in that keyspace, or empty if the certificate proves none there either
  record BoundCertificate(int keyspace, String user) implements CallerCredentials {}
}
