/// The parts of a connection to a member: names of hosts, proxies, and the trace of a call.
@NullMarked
package io.concordkv.client.connect;

import org.jspecify.annotations.NullMarked;
