/// The command `concord index`: declarations, searches and aggregations.
@NullMarked
package io.concordkv.cli.index;

import org.jspecify.annotations.NullMarked;
