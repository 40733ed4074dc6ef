/// The command `concord backup`.
@NullMarked
package io.concordkv.cli.backup;

import org.jspecify.annotations.NullMarked;
