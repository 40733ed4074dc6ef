@NullMarked
package io.concordkv.edge.keyspace;

import org.jspecify.annotations.NullMarked;
