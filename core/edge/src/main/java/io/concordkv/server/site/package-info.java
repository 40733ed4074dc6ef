/// Datacenters and standby clusters in messages, headers, metrics and health reports.
@NullMarked
package io.concordkv.server.site;

import org.jspecify.annotations.NullMarked;
