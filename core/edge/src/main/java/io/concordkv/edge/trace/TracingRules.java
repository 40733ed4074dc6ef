package io.concordkv.edge.trace;

import io.concordkv.base.Check;

/// The destination and the sampling of traces.
///
/// @param host with `port`, the collector, which speaks OTLP over gRPC without TLS
/// @param instanceId the id of this member in the traces, or empty for none
/// @param samplesPerMillion applies to calls without a `traceparent`. Others follow their parent
public record TracingRules(
    String host, int port, String serviceName, String instanceId, int samplesPerMillion) {
  public static final int MILLION = 1_000_000;

  public TracingRules {
    Check.that(samplesPerMillion >= 0 && samplesPerMillion <= MILLION, "a valid sampling rate");
  }
}
