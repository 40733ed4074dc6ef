/// The leases of a keyspace, with their keys and remaining times.
///
/// This package is internal.
@NullMarked
package io.concordkv.inspection.leases;

import org.jspecify.annotations.NullMarked;
