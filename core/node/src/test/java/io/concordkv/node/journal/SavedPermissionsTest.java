package io.concordkv.node.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Span;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.auth.RolePermission;
import io.concordkv.node.command.Command;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class SavedPermissionsTest {
  private final SavedPermissions saved = new SavedPermissions();

  @Test
  void the_records_behind_a_base_grant_and_revoke() {
    grant("wide", "before-the-drop", "a");
    add(new AuthChange.RevokeAllIn("wide"));
    grant("wide", "kept", "a");
    grant("wide", "kept", "b");
    grant("wide", "deleted", "a");
    grant("other", "foreign", "a");
    add(new AuthChange.RevokeIn("wide", new AuthChange.RevokePermission("kept", read("a").span())));
    add(new AuthChange.DeleteRole("deleted"));
    add(new AuthChange.RevokeAllIn("other"));
    assertThat(saved.byRoleIn("wide")).isEqualTo(Map.of("kept", List.of(read("b"))));

    saved.add(new JournalItem.BasePiece(1, 0, List.of(), new ByteWriter().varint(1).finish()));
    assertThat(saved.byRoleIn("wide")).isEmpty();
  }

  private static RolePermission read(String key) {
    return new RolePermission(RolePermission.READ, Span.of(Bytes.of(key)));
  }

  private void grant(String keyspace, String role, String key) {
    add(new AuthChange.GrantIn(keyspace, new AuthChange.GrantPermission(role, read(key))));
  }

  private void add(AuthChange change) {
    saved.add(JournalRecords.of(1, 0, 1, new Command.Auth(change), ShardPositions.NONE));
  }
}
