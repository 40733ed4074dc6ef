/// Several datacenters: the commands for a standby cluster, and the choice of the members to call.
///
/// This package is internal, except for `StandbyClient`.
@NullMarked
package io.concordkv.client.site;

import org.jspecify.annotations.NullMarked;
