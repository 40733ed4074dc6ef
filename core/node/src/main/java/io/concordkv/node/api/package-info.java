/// Settings, replies, answers and headers: the values in the interface of a node.
@NullMarked
package io.concordkv.node.api;

import org.jspecify.annotations.NullMarked;
