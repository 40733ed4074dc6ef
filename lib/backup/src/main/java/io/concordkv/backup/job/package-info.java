/// Saves and restores on an event loop, with the blocking work of a repository on a worker.
@NullMarked
package io.concordkv.backup.job;

import org.jspecify.annotations.NullMarked;
