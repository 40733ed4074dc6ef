/// The datacenters of a cluster in messages, headers, metrics and health reports.
@NullMarked
package io.concordkv.server.site;

import org.jspecify.annotations.NullMarked;
