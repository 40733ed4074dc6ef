/// The threads of a client on each version of Java.
///
/// This package is internal.
@NullMarked
package io.concordkv.client.thread;

import org.jspecify.annotations.NullMarked;
