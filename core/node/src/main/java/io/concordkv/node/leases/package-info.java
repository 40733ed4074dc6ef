/// Leases: grants, questions that only the leader can answer, and expiry.
///
/// This package is internal.
@NullMarked
package io.concordkv.node.leases;

import org.jspecify.annotations.NullMarked;
