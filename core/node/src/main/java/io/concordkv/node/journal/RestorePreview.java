package io.concordkv.node.journal;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.HistoryIds;
import io.concordkv.backup.journal.RestoreRequest;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.auth.AuthCopy;
import io.concordkv.node.command.StoredNames;

/// The question who would have access to one keyspace after a restore. It is never stored.
///
/// @param original as [RestoreRequest#original]. With `default` and a sharded `keyspace`, the
///   question is about the saved permissions in it, which return with `default`
/// @param replaces whether the restore may replace a keyspace of the same name
/// @param clusterId that of the saved cluster
/// @param ids those of the saved cluster
/// @param keyspace with its name after the restore
/// @param saved its saved users. For a sharded keyspace: the roles of `default` with permissions in
///   it, and their users
public record RestorePreview(
    String original,
    RestoreRequest.Users users,
    boolean replaces,
    long clusterId,
    HistoryIds ids,
    ClusterCatalog.Keyspace keyspace,
    AuthCopy saved) {
  public void write(ByteWriter out) {
    ids.write(out.text(original).text(users.name()).flag(replaces).u64(clusterId));
    ClusterCatalog.writeKeyspace(out, keyspace);
    saved.encode(out);
  }

  public static RestorePreview read(ByteReader in) {
    return new RestorePreview(
        in.text(),
        StoredNames.read(RestoreRequest.Users.values(), in),
        in.flag(),
        in.u64(),
        HistoryIds.read(in),
        ClusterCatalog.readKeyspace(in),
        AuthCopy.decode(in));
  }
}
