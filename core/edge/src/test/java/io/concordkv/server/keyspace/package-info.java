@NullMarked
package io.concordkv.server.keyspace;

import org.jspecify.annotations.NullMarked;
