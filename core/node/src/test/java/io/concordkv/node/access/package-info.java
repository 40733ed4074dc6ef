@NullMarked
package io.concordkv.node.access;

import org.jspecify.annotations.NullMarked;
