@NullMarked
package io.concordkv.cli.plugin;

import org.jspecify.annotations.NullMarked;
