/// The commands for a primary cluster and its standby.
@NullMarked
package io.concordkv.client.site;

import org.jspecify.annotations.NullMarked;
