@NullMarked
package io.concordkv.node.maintenance;

import org.jspecify.annotations.NullMarked;
