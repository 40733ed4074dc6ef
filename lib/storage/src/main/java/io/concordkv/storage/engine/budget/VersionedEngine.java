package io.concordkv.storage.engine.budget;

/// An engine with all its data in memory, which keeps old versions for open views. Called on the
/// engine's loop.
public interface VersionedEngine {
  /// The size of the old versions that open views hold, without the latest changes that only the
  /// newest view predates. It takes time in proportion to the number of views.
  long retainedBytes();

  /// The total size of all versions that were ever kept for a view. [#retainedBytes()] grows no
  /// faster, and this call takes constant time.
  long supersededBytes();
}
