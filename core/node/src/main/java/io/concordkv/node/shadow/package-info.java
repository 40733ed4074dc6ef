/// A keyspace as the shadow of an etcd: the requests of its follower, and their checks.
@NullMarked
package io.concordkv.node.shadow;

import org.jspecify.annotations.NullMarked;
