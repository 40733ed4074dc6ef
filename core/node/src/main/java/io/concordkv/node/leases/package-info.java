/// Leases: grants, questions that only the leader can answer, and expiry.
@NullMarked
package io.concordkv.node.leases;

import org.jspecify.annotations.NullMarked;
