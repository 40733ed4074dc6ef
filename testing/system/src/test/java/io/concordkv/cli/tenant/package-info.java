/// Certificates that are bound to a keyspace, in whole clusters.
@NullMarked
package io.concordkv.cli.tenant;

import org.jspecify.annotations.NullMarked;
