@NullMarked
package io.concordkv.edge.secure;

import org.jspecify.annotations.NullMarked;
