/// Datacenters and standby clusters in messages, headers, metrics and health reports.
///
/// This package is internal.
@NullMarked
package io.concordkv.server.site;

import org.jspecify.annotations.NullMarked;
