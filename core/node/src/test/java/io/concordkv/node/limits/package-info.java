@NullMarked
package io.concordkv.node.limits;

import org.jspecify.annotations.NullMarked;
