/// A schedule of backups under faults, and restores of its repository into new clusters.
@NullMarked
package io.concordkv.sim.backup;

import org.jspecify.annotations.NullMarked;
