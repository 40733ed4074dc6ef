/// The production environment: [RealEnv], and the clocks, files and threads of the machine behind
/// it.
///
/// This package is internal.
@NullMarked
package io.concordkv.base.real;

import org.jspecify.annotations.NullMarked;
