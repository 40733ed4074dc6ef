package io.concordkv.storage.engine;

import static java.util.Objects.requireNonNull;

import io.concordkv.base.CorruptionError;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;

/// The result of checking the files of a closed engine or store. Used by one thread.
public final class Findings {
  /// The number of entries kept of each kind; further ones are only counted.
  private static final int MAX_KEPT = 1000;

  private final LongConsumer progress;
  private final List<String> damages = new ArrayList<>();
  private final List<Loss> losses = new ArrayList<>();
  private final List<String> notes = new ArrayList<>();

  /// The number of bytes that were checked.
  private long bytes;

  /// The number of files that were checked.
  private long files;

  /// The number of damaged places.
  private long damageCount;

  /// The number of reported losses.
  private long lossCount;

  /// Starts an empty report.
  ///
  /// @param progress receives the number of bytes read so far from time to time
  public Findings(LongConsumer progress) {
    requireNonNull(progress, "progress");
    this.progress = progress;
  }

  /// A range of keys whose newest versions are unreadable.
  ///
  /// @param olderMayShow whether older versions or deleted keys may appear in the range
  public record Loss(KeyRange keys, boolean olderMayShow, String why) {}

  /// Adds a checked file of `size` bytes.
  public void file(long size) {
    files++;
    read(size);
  }

  private void read(long count) {
    bytes += count;
    progress.accept(bytes);
  }

  /// Records the error's message, as [#damaged(String)] does.
  public void damaged(CorruptionError damage) {
    damaged(String.valueOf(damage.getMessage()));
  }

  /// Adds a damage; `what` includes the place.
  public void damaged(String what) {
    damageCount++;
    if (damages.size() < MAX_KEPT) {
      damages.add(what);
    }
  }

  /// Records a [Loss]. After the first 1,000, losses are only counted.
  public void lost(KeyRange keys, boolean olderMayShow, String why) {
    lossCount++;
    if (losses.size() < MAX_KEPT) {
      losses.add(new Loss(keys, olderMayShow, why));
    }
  }

  /// Adds a remark for the operator.
  public void note(String text) {
    if (notes.size() < MAX_KEPT) {
      notes.add(text);
    }
  }

  /// The first 1,000 damages.
  public List<String> damages() {
    return List.copyOf(damages);
  }

  /// The number of recorded damages, including those that [#damages()] omits.
  public long damageCount() {
    return damageCount;
  }

  /// The first 1,000 losses.
  public List<Loss> losses() {
    return List.copyOf(losses);
  }

  /// The number of recorded losses, including those that [#losses()] omits.
  public long lossCount() {
    return lossCount;
  }

  /// The first 1,000 remarks for the operator.
  public List<String> notes() {
    return List.copyOf(notes);
  }

  /// The number of files checked so far.
  public long files() {
    return files;
  }

  /// The total size of the files checked so far.
  public long bytes() {
    return bytes;
  }
}
