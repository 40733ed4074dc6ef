@NullMarked
package io.concordkv.edge.wire;

import org.jspecify.annotations.NullMarked;
