@NullMarked
package io.concordkv.edge.call;

import org.jspecify.annotations.NullMarked;
