/// The engine API: an ordered map of bytes, written in batches and read through views.
///
/// A replica keeps its state in an [Engine]. All engines pass one contract suite. An event loop
/// owns the engine: it writes and creates views. Any number of threads may read a [View] while the
/// loop writes. A [Cursor] belongs to one thread.
@NullMarked
package io.concordkv.storage.engine;

import org.jspecify.annotations.NullMarked;
