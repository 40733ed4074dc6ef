package io.concordkv.backup.repository;

/// The reason why a run of a backup has recorded a period as a gap. No repository stores it.
///
/// @param reason a clause for operators
public record GapCause(long fromMillis, long toMillis, String reason) {
  /// Whether it explains a part of `gap`.
  public boolean explains(BackupIndex.Gap gap) {
    return fromMillis < gap.toMillis() && gap.fromMillis() < toMillis;
  }
}
