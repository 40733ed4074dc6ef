package io.concordkv.cli.access;

import io.concordkv.cli.print.AnswerPrinter;
import io.concordkv.cli.print.ResultOutput;
import io.concordkv.member.print.ShownText;
import io.concordkv.proto.authpb.Permission;
import io.concordkv.proto.etcdserverpb.AuthRoleGetResponse;
import java.util.List;

/// Prints the permissions of a role.
record RolePrinter(AnswerPrinter printer) {
  void print(String role, AuthRoleGetResponse answer) {
    printer.print(answer, () -> simple(role, answer.getPermList()), () -> fields(answer));
  }

  private void simple(String role, List<Permission> permissions) {
    var out = printer.out();
    out.line("Role " + ShownText.of(role));
    boolean all = role.equals("root") && permissions.isEmpty();
    for (var type : List.of(Permission.Type.READ, Permission.Type.WRITE)) {
      out.line(type == Permission.Type.READ ? "KV Read:" : "KV Write:");
      if (all) {
        out.line("\t[, <open ended>");
      }
      permissions.stream()
          .filter(
              each -> each.getPermType() == type || each.getPermType() == Permission.Type.READWRITE)
          .forEach(each -> range(out, each));
    }
  }

  private static void range(ResultOutput out, Permission permission) {
    var range = new PermissionRange(permission.getKey(), permission.getRangeEnd());
    out.line("\t" + range.text() + range.prefixText());
  }

  private void fields(AuthRoleGetResponse answer) {
    var fields = printer.fields(answer.getHeader());
    for (var permission : answer.getPermList()) {
      // The second blank is in the output of etcdctl, too.
      fields.raw("PermType", " " + permission.getPermType());
      fields.bytes("Key", permission.getKey()).bytes("RangeEnd", permission.getRangeEnd());
    }
  }
}
