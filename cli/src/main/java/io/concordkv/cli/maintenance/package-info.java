/// Commands for single members: health, status, hashes, alarms, defragmentation and snapshots.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.maintenance;

import org.jspecify.annotations.NullMarked;
