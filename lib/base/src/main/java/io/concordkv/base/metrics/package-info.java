/// The events that a node reports for its metrics.
///
/// This package is internal.
@NullMarked
package io.concordkv.base.metrics;

import org.jspecify.annotations.NullMarked;
