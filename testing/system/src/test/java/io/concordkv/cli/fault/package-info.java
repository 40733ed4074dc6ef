/// Tests of clusters whose processes are killed, frozen, removed or replaced.
@NullMarked
package io.concordkv.cli.fault;

import org.jspecify.annotations.NullMarked;
