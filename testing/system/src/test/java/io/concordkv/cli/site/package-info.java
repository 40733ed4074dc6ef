/// Clusters in several datacenters.
@NullMarked
package io.concordkv.cli.site;

import org.jspecify.annotations.NullMarked;
