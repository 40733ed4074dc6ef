/// Access to the loop of a store from any thread.
///
/// A caller posts a task to the loop and waits for its response ([LoopCalls]). Readers do not need
/// the loop: they hold a reference to the latest view ([SharedView]) and read it through cursors.
/// These are the only classes of the store, beside those of the API, with state that several
/// threads share.
///
/// This package is internal.
@NullMarked
package io.concordkv.embedded.access;

import org.jspecify.annotations.NullMarked;
