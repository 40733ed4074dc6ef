/// Loads and calls plugins. Plugins do not see this package.
///
/// This package is internal.
@NullMarked
package io.concordkv.plugin.host;

import org.jspecify.annotations.NullMarked;
