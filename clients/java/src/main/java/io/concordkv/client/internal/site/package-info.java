/// The choice of the datacenter and of the primary cluster to call.
///
/// This package is internal.
@NullMarked
package io.concordkv.client.internal.site;

import org.jspecify.annotations.NullMarked;
