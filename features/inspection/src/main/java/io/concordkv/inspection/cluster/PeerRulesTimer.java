package io.concordkv.inspection.cluster;

import io.concordkv.edge.feature.ServerFeature;
import org.jspecify.annotations.Nullable;

/// Checks the peer certificates regularly. Open connections never read the files again, so the log
/// would otherwise miss a wrong renewal. This class is internal.
public final class PeerRulesTimer implements ServerFeature {
  private static final int TICKS_PER_CHECK = 3;

  private final OwnCertificates certificates;
  private long ticks;
  private @Nullable Thread check;

  public PeerRulesTimer(OwnCertificates certificates) {
    this.certificates = certificates;
  }

  @Override
  public void tick() {
    if (certificates.hasPeerRules()
        && ++ticks % TICKS_PER_CHECK == 0
        && (check == null || !check.isAlive())) {
      check = Thread.startVirtualThread(certificates::checkPeerRules);
    }
  }
}
