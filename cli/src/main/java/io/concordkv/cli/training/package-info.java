/// The clients of the training run that makes the start-up caches of the JVM.
@NullMarked
package io.concordkv.cli.training;

import org.jspecify.annotations.NullMarked;
