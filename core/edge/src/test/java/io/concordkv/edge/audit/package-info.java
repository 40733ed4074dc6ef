@NullMarked
package io.concordkv.edge.audit;

import org.jspecify.annotations.NullMarked;
