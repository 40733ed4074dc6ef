/// Leases: grants, questions that only the leader can respond, and expiry.
///
/// This package is internal.
@NullMarked
package io.concordkv.node.leases;

import org.jspecify.annotations.NullMarked;
