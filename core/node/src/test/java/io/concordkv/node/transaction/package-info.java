@NullMarked
package io.concordkv.node.transaction;

import org.jspecify.annotations.NullMarked;
