package io.concordkv.embedded.backup;

/// Counts the bytes of a backup or a restore and reports its progress. Used by one thread at a
/// time.
public final class ProgressMeter {
  /// Receives the progress of a backup or a restore.
  public interface Listener {
    /// @param done the bytes read so far
    /// @param total the bytes to read in all
    void progress(long done, long total);
  }

  private final Listener listener;

  /// The bytes so far.
  private long done;

  /// The expected bytes.
  private long total;

  ProgressMeter(Listener listener) {
    this.listener = listener;
  }

  /// Adds `bytes` to the total.
  void expect(long bytes) {
    total += bytes;
  }

  /// `bytes` more were read.
  void add(long bytes) {
    done += bytes;
    listener.progress(Math.min(done, total), total);
  }
}
