/// Saves and restores on an event loop, with the blocking work of a repository on a worker.
///
/// This package is internal.
@NullMarked
package io.concordkv.backup.job;

import org.jspecify.annotations.NullMarked;
