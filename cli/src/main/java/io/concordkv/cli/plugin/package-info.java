/// The commands for plugins and validators.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.plugin;

import org.jspecify.annotations.NullMarked;
