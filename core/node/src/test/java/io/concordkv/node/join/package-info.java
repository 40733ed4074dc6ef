@NullMarked
package io.concordkv.node.join;

import org.jspecify.annotations.NullMarked;
