@NullMarked
package io.concordkv.node.cluster;

import org.jspecify.annotations.NullMarked;
