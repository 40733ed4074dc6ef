/// Tests of `concord engine`.
@NullMarked
package io.concordkv.cli.engine;

import org.jspecify.annotations.NullMarked;
