package io.concordkv.edge.audit;

import java.nio.file.Path;
import java.time.Duration;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/// What the audit log contains and where it is written.
///
/// @param directory contains only the files of this log
/// @param fileBytes a file ends when it exceeds this size
/// @param fileAge a file ends at this age
/// @param totalBytes the oldest files are deleted above this size
/// @param key keys the hashes of the lines; null for plain hashes
/// @param required whether requests are refused while the log cannot be written. Otherwise they
///   continue, and the log states the number of missing entries
public record AuditRules(
    Path directory,
    Scope scope,
    long fileBytes,
    Duration fileAge,
    long totalBytes,
    @Nullable SecretKeySpec key,
    boolean required) {
  /// The requests that are logged.
  public enum Scope {
    /// Requests that change something, and denied ones.
    WRITES,
    /// Everything except health checks.
    ALL,
    /// Requests that were denied.
    DENIED
  }
}
