/// The plugin `kafka`: writes changes to a topic.
@NullMarked
package io.concordkv.plugins.kafka;

import org.jspecify.annotations.NullMarked;
