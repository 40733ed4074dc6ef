@NullMarked
package io.concordkv.node.protocol;

import org.jspecify.annotations.NullMarked;
