@NullMarked
package io.concordkv.cli.readiness;

import org.jspecify.annotations.NullMarked;
