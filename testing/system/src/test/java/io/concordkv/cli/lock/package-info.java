/// Tests of locks and elections.
@NullMarked
package io.concordkv.cli.lock;

import org.jspecify.annotations.NullMarked;
