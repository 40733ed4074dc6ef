package io.concordkv.cli.command;

import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.member.print.ShownText;

/// Reads passwords from the user without showing them.
@FunctionalInterface
public interface PasswordInput {
  /// Asks one question and returns the response, which may be empty.
  String ask(String question);

  /// Reads one line that scripts pass. A person at a prompt is asked for it.
  default String piped() {
    return ask("Password: ");
  }

  /// Asks twice for a new password of `user`, because the typed text is invisible.
  default String askNew(String user) {
    var name = ShownText.of(user);
    var first = ask("Password of " + name + ": ");
    if (first.isEmpty()) {
      throw bad("empty password");
    }
    if (!ask("Type password of " + name + " again for confirmation: ").equals(first)) {
      throw bad("given passwords are different");
    }
    return first;
  }

  private static CommandFailure bad(String message) {
    return new CommandFailure(ExitCode.BAD_ARGUMENTS, message);
  }
}
