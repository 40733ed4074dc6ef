package io.concordkv.cli.access;

import io.concordkv.cli.print.OutputFormat;
import io.concordkv.proto.etcdserverpb.AuthUserAddResponse;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Manages users.
@Command(
    name = "user",
    description = "Manage users and their roles",
    subcommands = {
      UserCommand.Add.class,
      UserCommand.Delete.class,
      UserCommand.Get.class,
      UserCommand.ListAll.class,
      UserCommand.Passwd.class,
      UserCommand.GrantRole.class,
      UserCommand.RevokeRole.class
    })
public final class UserCommand {
  abstract static class PasswordCommand extends AccessCommand {
    @Option(
        names = "--interactive",
        arity = "0..1",
        fallbackValue = "true",
        description =
            "true: ask twice for the password (default); false: read one line from standard input")
    boolean interactive = true;

    String password(String user) {
      return interactive ? session().passwords().askNew(user) : session().pipedPassword();
    }
  }

  @Command(
      name = "add",
      customSynopsis = "concord user add name[:password] [options]",
      description = "Create a user; prompts for the password if none is given")
  static final class Add extends PasswordCommand {
    @Option(
        names = "--new-user-password",
        paramLabel = "password",
        description = "password of the new user; other users of this machine can see it")
    private String given = "";

    @Option(
        names = "--no-password",
        description = "create a user who can authenticate only with a certificate")
    private boolean without;

    @Override
    public void run() {
      var name = arguments(1, "user add command requires user name as its argument").getFirst();
      int colon = without || !given.isEmpty() ? -1 : name.indexOf(':');
      if (colon == 0) {
        throw badArguments("empty user name is not allowed");
      }
      var user = colon > 0 ? name.substring(0, colon) : name;
      var added = added(user, colon > 0 ? name.substring(colon + 1) : null);
      answer().changed(added, added.getHeader(), "User " + shown(user) + " created");
    }

    private AuthUserAddResponse added(String user, @Nullable String password) {
      if (without) {
        return client().auth().addUserWithoutPassword(user);
      }
      var chosen = given.isEmpty() ? password : given;
      return client().auth().addUser(user, chosen == null ? password(user) : chosen);
    }
  }

  @Command(name = "delete", description = "Delete a user: name")
  static final class Delete extends AccessCommand {
    @Override
    public void run() {
      var user = arguments(1, "user delete command requires user name as its argument").getFirst();
      var deleted = client().auth().deleteUser(user);
      answer().changed(deleted, deleted.getHeader(), "User " + shown(user) + " deleted");
    }
  }

  @Command(name = "get", description = "Print the roles of a user: name")
  static final class Get extends AccessCommand {
    @Option(names = "--detail", description = "print the permissions of the roles, too")
    private boolean detail;

    @Override
    public void run() {
      var user = arguments(1, "user get command requires user name as its argument").getFirst();
      refuse(OutputFormat.FIELDS);
      var auth = client().auth();
      var found = auth.user(user);
      if (detail) {
        var printer = new RolePrinter(answer());
        out().line("User: " + shown(user));
        for (var role : found.getRolesList()) {
          out().line("");
          printer.print(role, auth.role(role));
        }
        return;
      }
      var roles =
          found.getRolesList().stream()
              .map(role -> " " + shown(role))
              .collect(Collectors.joining());
      answer()
          .print(found, () -> out().line("User: " + shown(user)).line("Roles:" + roles), () -> {});
    }
  }

  @Command(name = "list", description = "Print the names of all users")
  static final class ListAll extends AccessCommand {
    @Override
    public void run() {
      arguments(0, "user list command requires no arguments");
      refuse(OutputFormat.FIELDS);
      var users = client().auth().users();
      answer()
          .print(
              users, () -> users.getUsersList().forEach(user -> out().line(shown(user))), () -> {});
    }
  }

  @Command(name = "passwd", description = "Change the password of a user: name")
  static final class Passwd extends PasswordCommand {
    @Override
    public void run() {
      var user = arguments(1, "user passwd command requires user name as its argument").getFirst();
      var changed = client().auth().changePassword(user, password(user));
      answer().changed(changed, changed.getHeader(), "Password updated");
    }
  }

  @Command(name = "grant-role", description = "Grant a role to a user: user role")
  static final class GrantRole extends AccessCommand {
    @Override
    public void run() {
      var names =
          arguments(2, "user grant command requires user name and role name as its argument");
      var granted = client().auth().grantRole(names.get(0), names.get(1));
      answer()
          .changed(
              granted,
              granted.getHeader(),
              "Role " + shown(names.get(1)) + " is granted to user " + shown(names.get(0)));
    }
  }

  @Command(name = "revoke-role", description = "Revoke a role from a user: user role")
  static final class RevokeRole extends AccessCommand {
    @Override
    public void run() {
      var names = arguments(2, "user revoke-role requires user name and role name as its argument");
      var revoked = client().auth().revokeRole(names.get(0), names.get(1));
      answer()
          .changed(
              revoked,
              revoked.getHeader(),
              "Role " + shown(names.get(1)) + " is revoked from user " + shown(names.get(0)));
    }
  }
}
