/// Settings, replies, responds and headers: the values in the interface of a node.
///
/// This package is internal.
@NullMarked
package io.concordkv.node.api;

import org.jspecify.annotations.NullMarked;
