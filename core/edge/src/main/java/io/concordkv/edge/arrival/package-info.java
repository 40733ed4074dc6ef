/// Memory of requests that have not arrived completely. It is limited before the senders are known.
///
/// This package is internal.
@NullMarked
package io.concordkv.edge.arrival;

import org.jspecify.annotations.NullMarked;
