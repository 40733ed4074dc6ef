package io.concordkv.server.inspection.cluster;

import io.concordkv.server.feature.ServerFeature;
import io.concordkv.server.metrics.MetricSamples;

/// Exports the expiry of this member's certificates and of its trusted CAs. This class is internal.
public record CertificateMetrics(OwnCertificates certificates) implements ServerFeature {
  @Override
  public void collect(MetricSamples samples) {
    for (var each : certificates.expiries()) {
      samples.gauge(
          "concordkv_certificate_expiry_timestamp_seconds",
          "Earliest expiry in a certificate chain, in seconds since 1970.",
          each.getExpiryMillis() / 1000,
          "setting",
          each.getSetting());
    }
  }
}
