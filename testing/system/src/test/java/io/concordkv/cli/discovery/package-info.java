@NullMarked
package io.concordkv.cli.discovery;

import org.jspecify.annotations.NullMarked;
