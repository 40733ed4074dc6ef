/// Datacenters and standby clusters in messages, headers, metrics and health reports.
///
/// The reasons are in docs/decisions/0026-datacenters-follow-from-labels.md.
///
/// This package is internal.
@NullMarked
package io.concordkv.edge.site;

import org.jspecify.annotations.NullMarked;
