package io.concordkv.backup.repository;

import io.concordkv.backup.store.BlockSeal;
import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// An index with the trailer that ties it to its predecessor and its repository. An index that was
/// stored by format 7 or earlier has no trailer.
///
/// @param digest the SHA-256 of its content, with the trailer
/// @param previous the digest of its predecessor, or empty for the first index and without a
///   trailer
/// @param repository the id of the repository at its commit, or 0 without a trailer
/// @param adopts whether it is the first index of a backup that `--adopt` has started
/// @param follows in a first index, the backups with higher ids that were complete at its start. It
///   is null if the index was stored without this list, by format 9 or earlier
record StoredIndex(
    BackupIndex index,
    Bytes digest,
    Bytes previous,
    long repository,
    boolean adopts,
    @Nullable List<String> follows) {
  static Bytes encode(
      BackupIndex index, Bytes previous, long repository, boolean adopts, List<String> follows) {
    return index
        .write(new ByteWriter())
        .bytes(previous)
        .u64(repository)
        .flag(adopts)
        .list(follows, ByteWriter::text)
        .finish();
  }

  static StoredIndex read(ByteReader whole) {
    var content = whole.rest();
    var digest = BlockSeal.digest(content);
    var in = new ByteReader(content);
    var index = BackupIndex.read(in);
    return in.remaining() == 0
        ? new StoredIndex(index, digest, Bytes.EMPTY, 0, false, null)
        : new StoredIndex(
            index,
            digest,
            in.bytes().detached(),
            in.u64(),
            in.flag(),
            in.remaining() == 0 ? null : in.list(ByteReader::text));
  }
}
