@NullMarked
package io.concordkv.cli.local;

import org.jspecify.annotations.NullMarked;
