/// The clients of the training run that makes the start-up caches of the JVM.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.training;

import org.jspecify.annotations.NullMarked;
