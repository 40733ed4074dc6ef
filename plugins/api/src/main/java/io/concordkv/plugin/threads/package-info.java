/// Runs the calls of a plugin on threads of their own, with a time limit.
///
/// This package is internal.
@NullMarked
package io.concordkv.plugin.threads;

import org.jspecify.annotations.NullMarked;
