@NullMarked
package io.concordkv.edge.memory;

import org.jspecify.annotations.NullMarked;
