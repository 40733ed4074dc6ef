/// Clients of a sharded keyspace with one order of revisions, and their checks.
@NullMarked
package io.concordkv.sim.order;

import org.jspecify.annotations.NullMarked;
