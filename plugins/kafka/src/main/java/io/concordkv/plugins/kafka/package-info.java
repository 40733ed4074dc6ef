/// The plugin `kafka`: writes changes to a topic.
///
/// This package is internal.
@NullMarked
package io.concordkv.plugins.kafka;

import org.jspecify.annotations.NullMarked;
