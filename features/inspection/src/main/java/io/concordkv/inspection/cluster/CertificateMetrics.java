package io.concordkv.inspection.cluster;

import io.concordkv.edge.feature.ServerFeature;
import io.concordkv.edge.metrics.MetricSamples;

/// Exports the state of this member's certificates and of its trusted CAs. This class is internal.
public record CertificateMetrics(OwnCertificates certificates) implements ServerFeature {
  @Override
  public void collect(MetricSamples samples) {
    var expiries = certificates.expiries();
    if (!expiries.isEmpty()) {
      samples.gauge(
          "concordkv_certificate_has_problem",
          "1 if the TLS files would keep the member out after a restart.",
          certificates.hasProblem() ? 1 : 0);
    }
    for (var each : expiries) {
      samples.gauge(
          "concordkv_certificate_expiry_timestamp_seconds",
          "Earliest expiry in a certificate chain, in seconds since 1970.",
          each.getExpiryMillis() / 1000,
          "setting",
          each.getSetting());
    }
  }
}
