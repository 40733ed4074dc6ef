/// Finds and loads plugins. Start with [PluginDirectory]. Plugins do not see this package.
@NullMarked
package io.concordkv.plugin.host;

import org.jspecify.annotations.NullMarked;
