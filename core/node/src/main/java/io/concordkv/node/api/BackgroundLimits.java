package io.concordkv.node.api;

import io.concordkv.base.Check;
import io.concordkv.node.shard.ShardStateMachine;
import java.time.Duration;

/// Limits of the background work of a node.
///
/// @param snapshotBytesPerSecond limit for all snapshots to peers together, or 0 if there is no
///   limit
/// @param snapshotChunkBytes minimum size of a snapshot chunk; a chunk exceeds it by at most one
///   pair
/// @param scrubBytesPerSecond rate at which stored files are read and checked, or 0 if they are not
///   checked
/// @param scrubPause pause after all files were checked
/// @param retention history that is kept when no client compacts
/// @param quotaBytes limit of the readable data, above which this member refuses changes that add
///   data, or 0 if there is no limit
/// @param comparison when members compare their data
/// @param journalBytes limit of the records that a shard keeps for backups and for a standby
public record BackgroundLimits(
    long snapshotBytesPerSecond,
    int snapshotChunkBytes,
    long scrubBytesPerSecond,
    Duration scrubPause,
    HistoryRetention retention,
    long quotaBytes,
    ComparisonRules comparison,
    long journalBytes) {
  private static final long JOURNAL_BYTES = 1 << 30;

  public static final BackgroundLimits DEFAULT = builder().build();

  public BackgroundLimits {
    Check.that(
        snapshotBytesPerSecond >= 0 && scrubBytesPerSecond >= 0, "a rate must not be negative");
    Check.that(quotaBytes >= 0, "a quota must not be negative");
    Check.that(
        snapshotChunkBytes > 0 && snapshotChunkBytes <= ShardStateMachine.MAX_CHUNK_BYTES,
        "a chunk has a size (%d) that its receiver takes",
        snapshotChunkBytes,
        0);
  }

  /// Returns a builder with the default values.
  public static Builder builder() {
    return new Builder();
  }

  /// Returns a builder with these values.
  public Builder toBuilder() {
    var copy = new Builder();
    copy.snapshotBytesPerSecond = snapshotBytesPerSecond;
    copy.snapshotChunkBytes = snapshotChunkBytes;
    copy.scrubBytesPerSecond = scrubBytesPerSecond;
    copy.scrubPause = scrubPause;
    copy.retention = retention;
    copy.quotaBytes = quotaBytes;
    copy.comparison = comparison;
    copy.journalBytes = journalBytes;
    return copy;
  }

  /// Each method sets the component of the same name. [#build] checks the values.
  public static final class Builder {
    private long snapshotBytesPerSecond = 128 << 20;
    private int snapshotChunkBytes = ShardStateMachine.MAX_CHUNK_BYTES;
    private long scrubBytesPerSecond = 8 << 20;
    private Duration scrubPause = Duration.ofHours(1);
    private HistoryRetention retention = new HistoryRetention.All();
    private long quotaBytes;
    private ComparisonRules comparison = ComparisonRules.NONE;
    private long journalBytes = JOURNAL_BYTES;

    private Builder() {}

    public Builder snapshotBytesPerSecond(long snapshotBytesPerSecond) {
      this.snapshotBytesPerSecond = snapshotBytesPerSecond;
      return this;
    }

    public Builder snapshotChunkBytes(int snapshotChunkBytes) {
      this.snapshotChunkBytes = snapshotChunkBytes;
      return this;
    }

    public Builder scrubBytesPerSecond(long scrubBytesPerSecond) {
      this.scrubBytesPerSecond = scrubBytesPerSecond;
      return this;
    }

    public Builder scrubPause(Duration scrubPause) {
      this.scrubPause = scrubPause;
      return this;
    }

    public Builder retention(HistoryRetention retention) {
      this.retention = retention;
      return this;
    }

    public Builder quotaBytes(long quotaBytes) {
      this.quotaBytes = quotaBytes;
      return this;
    }

    public Builder comparison(ComparisonRules comparison) {
      this.comparison = comparison;
      return this;
    }

    public Builder journalBytes(long journalBytes) {
      this.journalBytes = journalBytes;
      return this;
    }

    public BackgroundLimits build() {
      return new BackgroundLimits(
          snapshotBytesPerSecond,
          snapshotChunkBytes,
          scrubBytesPerSecond,
          scrubPause,
          retention,
          quotaBytes,
          comparison,
          journalBytes);
    }
  }
}
