package io.concordkv.client;

import io.concordkv.client.internal.text.Utf8Text;
import java.util.function.Supplier;

/// Identifies a client to a cluster with authentication. The texts of these values never contain a
/// password or token.
public sealed interface Credentials {
  /// Returns the credentials of a client that names no user. A server may still know the user from
  /// the certificate of the client.
  static Credentials none() {
    return new None();
  }

  /// No login. The server may still identify the user by the client certificate.
  record None() implements Credentials {}

  /// A user with a password. The client logs in before its first call, and again whenever a server
  /// no longer accepts its token.
  record Password(String user, String password) implements Credentials {
    /// Stores the credentials; the server checks them at the first call.
    ///
    /// @throws IllegalArgumentException if the user name is empty, or a text is not valid Unicode
    public Password {
      Utf8Text.check(user);
      Utf8Text.check(password);
      if (user.isEmpty()) {
        throw new IllegalArgumentException("the user name is empty");
      }
    }

    @Override
    public String toString() {
      return "user " + user;
    }
  }

  /// A user whose password is supplied for each login, because it expires, as a token of OpenID
  /// Connect does.
  ///
  /// @param password called for each login, on a thread of its own. It may block for 30 s. If it
  ///   throws, the waiting calls fail with its exception
  record Supplied(String user, Supplier<String> password) implements Credentials {
    /// Stores the supplier without calling it.
    ///
    /// @throws IllegalArgumentException if the user name is empty, or a text is not valid Unicode
    public Supplied {
      Utf8Text.check(user);
      if (user.isEmpty()) {
        throw new IllegalArgumentException("the user name is empty");
      }
    }

    @Override
    public String toString() {
      return "user " + user;
    }
  }

  /// A token from elsewhere, such as a signed JWT. The client sends it with every call and cannot
  /// renew it.
  record Token(String token) implements Credentials {
    @Override
    public String toString() {
      return "a token";
    }
  }
}
