/// Records the spans of calls with the OpenTelemetry SDK, and sends them to a collector. No class
/// of the SDK is loaded unless tracing is enabled.
///
/// This package is internal.
@NullMarked
package io.concordkv.server.otlp;

import org.jspecify.annotations.NullMarked;
