/// The connection of a copy job to a cluster in other processes.
@NullMarked
package io.concordkv.cli.copy;

import org.jspecify.annotations.NullMarked;
