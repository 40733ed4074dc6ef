package io.concordkv.embedded.files;

/// The codecs of a named map by commit number. The previous codecs apply to older snapshots, and to
/// a store that has lost the latest change in a crash.
///
/// @param since the first commit with the `current` codecs
/// @param previousSince the first commit with the `previous` codecs
public record CodecRecord(MapCodecs current, long since, MapCodecs previous, long previousSince) {
  /// The record of a map with unknown codecs.
  public static final CodecRecord NONE = new CodecRecord(MapCodecs.RAW, 0, MapCodecs.RAW, 0);

  /// Returns the record after `commit` has changed the codecs.
  public CodecRecord changedTo(MapCodecs next, long commit) {
    return new CodecRecord(next, commit, current, since);
  }

  /// Returns the record without the changes after `commit`.
  public CodecRecord upTo(long commit) {
    if (since <= commit) {
      return this;
    }
    return previousSince <= commit ? NONE.changedTo(previous, previousSince) : NONE;
  }
}
