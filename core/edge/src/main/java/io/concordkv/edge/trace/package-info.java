/// The traces of calls, without a dependency on OpenTelemetry. `server.otlp` records and sends
/// them.
///
/// This package is internal.
@NullMarked
package io.concordkv.edge.trace;

import org.jspecify.annotations.NullMarked;
