/// Tests that save and restore snapshots.
@NullMarked
package io.concordkv.cli.restoration;

import org.jspecify.annotations.NullMarked;
