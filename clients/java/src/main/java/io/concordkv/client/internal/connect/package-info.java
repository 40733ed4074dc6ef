/// The parts of a connection to a member: host name resolution, stream limits and call traces.
///
/// This package is internal.
@NullMarked
package io.concordkv.client.internal.connect;

import org.jspecify.annotations.NullMarked;
