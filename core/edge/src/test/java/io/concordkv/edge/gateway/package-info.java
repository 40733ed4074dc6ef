@NullMarked
package io.concordkv.edge.gateway;

import org.jspecify.annotations.NullMarked;
