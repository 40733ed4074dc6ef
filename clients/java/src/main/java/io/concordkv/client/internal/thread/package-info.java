/// The threads and timers of the clients.
///
/// This package is internal.
@NullMarked
package io.concordkv.client.internal.thread;

import org.jspecify.annotations.NullMarked;
