/// Tests of keyspaces in a cluster.
@NullMarked
package io.concordkv.cli.keyspace;

import org.jspecify.annotations.NullMarked;
