/// Checks that objects release their memory, threads, files and metrics when they end.
@NullMarked
package io.concordkv.cli.lifetime;

import org.jspecify.annotations.NullMarked;
