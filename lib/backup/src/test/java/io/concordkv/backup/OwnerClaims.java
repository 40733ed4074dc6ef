package io.concordkv.backup;

import io.concordkv.backup.repository.Repository;
import io.concordkv.backup.repository.RepositoryClaim;

/// Claims for tests that write backups without a schedule or a command.
public final class OwnerClaims {
  private OwnerClaims() {}

  /// A claim that checks only the owner. By its clock, no lease of an earlier owner is fresh.
  public static RepositoryClaim of(Repository repository, boolean adopts) {
    return RepositoryClaim.unfenced(repository, () -> Long.MAX_VALUE, adopts, false);
  }
}
