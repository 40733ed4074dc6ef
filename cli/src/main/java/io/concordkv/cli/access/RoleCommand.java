package io.concordkv.cli.access;

import com.google.protobuf.ByteString;
import io.concordkv.cli.command.EncodedRange;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.member.print.GoText;
import io.concordkv.proto.authpb.Permission;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Manages roles and their permissions.
@Command(
    name = "role",
    description = "Manage roles and their permissions (RBAC)",
    subcommands = {
      RoleCommand.Add.class,
      RoleCommand.Delete.class,
      RoleCommand.Get.class,
      RoleCommand.ListAll.class,
      RoleCommand.GrantPermission.class,
      RoleCommand.RevokePermission.class
    })
public final class RoleCommand {
  @Command(name = "add", description = "Create a role: name")
  static final class Add extends AccessCommand {
    @Override
    public void run() {
      var role = arguments(1, "role add command requires role name as its argument").getFirst();
      var added = client().auth().addRole(role);
      answer().changed(added, added.getHeader(), "Role " + shown(role) + " created");
    }
  }

  @Command(name = "delete", description = "Delete a role and revoke it from its users: name")
  static final class Delete extends AccessCommand {
    @Override
    public void run() {
      var role = arguments(1, "role delete command requires role name as its argument").getFirst();
      var deleted = client().auth().deleteRole(role);
      answer().changed(deleted, deleted.getHeader(), "Role " + shown(role) + " deleted");
    }
  }

  @Command(name = "get", description = "Print the permissions of a role: name")
  static final class Get extends AccessCommand {
    @Override
    public void run() {
      var role = arguments(1, "role get command requires role name as its argument").getFirst();
      new RolePrinter(answer()).print(role, client().auth().role(role));
    }
  }

  @Command(name = "list", description = "Print the names of all roles")
  static final class ListAll extends AccessCommand {
    @Override
    public void run() {
      arguments(0, "role list command requires no arguments");
      var roles = client().auth().roles();
      answer()
          .print(
              roles,
              () -> roles.getRolesList().forEach(role -> out().line(shown(role))),
              () ->
                  answer()
                      .fields(roles.getHeader())
                      .raw(
                          "Roles",
                          roles.getRolesList().stream()
                              .map(GoText::quoted)
                              .collect(Collectors.joining(" "))));
    }
  }

  /// A change of one permission.
  abstract static class PermissionCommand extends AccessCommand {
    @Option(names = "--prefix", description = "all keys with this prefix")
    private boolean prefix;

    @Option(names = "--from-key", description = "this key and all greater ones")
    private boolean fromKey;

    /// @param words a key, and an end if it is a range
    PermissionRange range(List<String> words, String usage) {
      refuse(OutputFormat.TABLE);
      if (prefix && fromKey) {
        throw badArguments("--from-key and --prefix flags are mutually exclusive");
      }
      if (words.size() > 1 && (prefix || fromKey)) {
        throw badArguments(
            "unexpected endkey argument with " + (prefix ? "--prefix" : "--from-key") + " flag");
      }
      var keys = EncodedRange.of(words, prefix, fromKey, usage);
      // The empty key is not valid in a permission: the range of all keys begins at a zero byte.
      return new PermissionRange(
          keys.key().isEmpty() ? ByteString.copyFrom(new byte[1]) : keys.key(), keys.end());
    }
  }

  @Command(
      name = "grant-permission",
      customSynopsis =
          "concord role grant-permission role read|write|readwrite key [end] [options]",
      description = "Grant a role read or write access to a key or range")
  static final class GrantPermission extends PermissionCommand {
    private static final String USAGE =
        "role grant command requires role name, permission type, and key [endkey] as its argument";

    @Override
    public void run() {
      if (arguments.size() < 3) {
        throw badArguments(USAGE);
      }
      var type = type(arguments.get(1));
      var range = range(arguments.subList(2, arguments.size()), USAGE);
      var permission =
          Permission.newBuilder()
              .setPermType(type)
              .setKey(range.key())
              .setRangeEnd(range.end())
              .build();
      var role = arguments.getFirst();
      var granted = client().auth().grantPermission(role, permission);
      answer().changed(granted, granted.getHeader(), "Role " + shown(role) + " updated");
    }

    private static Permission.Type type(String text) {
      return switch (text.toUpperCase(Locale.ROOT)) {
        case "READ" -> Permission.Type.READ;
        case "WRITE" -> Permission.Type.WRITE;
        case "READWRITE" -> Permission.Type.READWRITE;
        default -> throw unknown(text);
      };
    }

    private static CommandFailure unknown(String type) {
      return badArguments(
          "invalid permission type: " + shown(type) + " (use read, write or readwrite)");
    }
  }

  @Command(
      name = "revoke-permission",
      customSynopsis = "concord role revoke-permission role key [end] [options]",
      description = "Revoke a role's permission for a key or range")
  static final class RevokePermission extends PermissionCommand {
    private static final String USAGE =
        "role revoke-permission command requires role name and key [endkey] as its argument";

    @Override
    public void run() {
      if (arguments.size() < 2) {
        throw badArguments(USAGE);
      }
      var range = range(arguments.subList(1, arguments.size()), USAGE);
      var role = arguments.getFirst();
      var revoked = client().auth().revokePermission(role, range.key(), range.end());
      answer()
          .changed(
              revoked,
              revoked.getHeader(),
              "Permission of "
                  + (range.end().isEmpty() ? "key " : "range ")
                  + range.text()
                  + " is revoked from role "
                  + shown(role));
    }
  }
}
