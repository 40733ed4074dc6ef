package io.concordkv.member.process;

import io.concordkv.base.cipher.BackgroundEncryption;
import io.concordkv.base.env.Env;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Removes the plaintext that a member stored before it had encryption keys.
final class PlaintextRemoval {
  private static final Logger LOG = LoggerFactory.getLogger(PlaintextRemoval.class);

  /// The database of an imported directory of etcd, which no member reads again.
  private static final String IMPORTED = "member/snap/db.imported";

  /// The entries of a data directory that only the member uses. Other programs read the rest, such
  /// as certificates.
  private static final Set<String> OWN =
      Set.of(
          "identity",
          "clock",
          "started",
          "wal",
          "state",
          "shards",
          "indexes",
          "snapshots",
          "removed");

  private PlaintextRemoval() {}

  /// Call it after the node has opened. Does nothing without encryption.
  static void start(Env env) {
    if (env.files().encrypts() && env.files().exists(IMPORTED)) {
      env.files().delete(IMPORTED);
      LOG.info("deleted the plaintext database of etcd file={}", env.files().describe(IMPORTED));
    }
    BackgroundEncryption.start(env, OWN::contains, PlaintextRemoval::report);
  }

  private static void report(BackgroundEncryption.Pass pass) {
    var failure = pass.failure();
    if (failure != null) {
      LOG.warn("old files stay plaintext, trying again in a minute: {}", failure.getMessage());
    } else if (pass.plainFiles() > 0) {
      LOG.info("encrypted the plaintext files of the data directory files={}", pass.plainFiles());
    }
  }
}
