package io.concordkv.shadow;

/// The work that depends on which store follows the other one. Each method may be repeated after a
/// failure, and several threads call them.
public interface ShadowDirection {
  /// How carefully [#align] looks.
  enum Care {
    /// The periodic work.
    USUAL,
    /// Before a switch, while clients still write.
    FULL,
    /// Under the fence: the copy must be equal afterwards, and clients wait.
    FINAL
  }

  /// Copies revisions. Returns when it must start again, or has nothing to do for now.
  void copy() throws InterruptedException;

  /// The latest revision of the store that the clients use.
  long sourceRevision() throws InterruptedException;

  /// Copies the state that has no events: leases, users and the compact revision.
  void align(Care care) throws InterruptedException;

  /// Short periodic work, twice a second.
  void tick() throws InterruptedException;
}
