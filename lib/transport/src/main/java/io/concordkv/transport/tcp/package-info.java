/// A transport over TCP: a connection is a sequence of frames. See docs/formats/frame.md.
///
/// This package is internal.
@NullMarked
package io.concordkv.transport.tcp;

import org.jspecify.annotations.NullMarked;
