package io.concordkv.plugin;

import java.util.Set;

/// The result of an [Authenticator].
public sealed interface LoginVerdict {
  /// The secret is right.
  ///
  /// @param user the one name of this person, however the client has spelled it
  /// @param groups the settings of the member map them to roles
  record Accepted(String user, Set<String> groups) implements LoginVerdict {
    /// Keeps an unmodifiable copy of the groups.
    ///
    /// @throws IllegalArgumentException if the user name is empty
    public Accepted {
      if (user.isEmpty()) {
        throw new IllegalArgumentException("the user name is empty");
      }
      groups = Set.copyOf(groups);
    }
  }

  /// The user is unknown, or the secret is wrong.
  ///
  /// @param reason for the log of the member; the client does not see it
  record Refused(String reason) implements LoginVerdict {}
}
