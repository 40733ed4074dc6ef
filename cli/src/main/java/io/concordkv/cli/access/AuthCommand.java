package io.concordkv.cli.access;

import io.concordkv.cli.print.OutputFormat;
import io.concordkv.client.AuthClient;
import io.concordkv.client.ClientException;
import picocli.CommandLine.Command;

/// Turns authentication on and off.
@Command(
    name = "auth",
    description = "Enable or disable authentication, or print its status",
    subcommands = {AuthCommand.Enable.class, AuthCommand.Disable.class, AuthCommand.Status.class})
public final class AuthCommand {
  private static final String ROOT = "root";

  @Command(
      name = "enable",
      description = "Require a login; the user root must exist and gets the role root")
  static final class Enable extends AccessCommand {
    @Override
    public void run() {
      arguments(0, "auth enable command does not accept any arguments");
      var auth = client().auth();
      try {
        auth.enable();
      } catch (ClientException.Rejected e) {
        if (!e.errorName().equals("ROOT_ROLE_NOT_GRANTED")) {
          throw e;
        }
        grantRoot(auth);
        auth.enable();
      }
      out().line("Authentication Enabled");
    }

    private static void grantRoot(AuthClient auth) {
      try {
        auth.addRole(ROOT);
      } catch (ClientException.Rejected e) {
        if (!e.errorName().equals("ROLE_EXISTS")) {
          throw e;
        }
      }
      auth.grantRole(ROOT, ROOT);
    }
  }

  @Command(name = "disable", description = "Let all clients read and write all keys")
  static final class Disable extends AccessCommand {
    @Override
    public void run() {
      arguments(0, "auth disable command does not accept any arguments");
      client().auth().disable();
      out().line("Authentication Disabled");
    }
  }

  @Command(name = "status", description = "Print whether a login is required")
  static final class Status extends AccessCommand {
    @Override
    public void run() {
      arguments(0, "auth status command does not accept any arguments");
      refuse(OutputFormat.FIELDS);
      var status = client().auth().status();
      answer()
          .print(
              status,
              () ->
                  out()
                      .line("Authentication Status: " + status.getEnabled())
                      .line("AuthRevision: " + Long.toUnsignedString(status.getAuthRevision())),
              () -> {});
    }
  }
}
