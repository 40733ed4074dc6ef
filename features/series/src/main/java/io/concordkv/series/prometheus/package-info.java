/// Remote write 1.0 and remote read of Prometheus, as calls of the service `Series`.
///
/// This package is internal.
@NullMarked
package io.concordkv.series.prometheus;

import org.jspecify.annotations.NullMarked;
