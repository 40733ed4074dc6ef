@NullMarked
package io.concordkv.node.admission;

import org.jspecify.annotations.NullMarked;
