/// Measurements of a running member, written by the Prometheus client. The names are those of etcd
/// where etcd has the same measurement. New names start with `concordkv_`.
///
/// This package is internal.
@NullMarked
package io.concordkv.edge.metrics;

import org.jspecify.annotations.NullMarked;
