/// The parts of a connection to a member: names of hosts, proxies, and the trace of a call.
///
/// This package is internal, except for `ProxyRule`.
@NullMarked
package io.concordkv.client.connect;

import org.jspecify.annotations.NullMarked;
