/// The command `concord standby`.
@NullMarked
package io.concordkv.cli.standby;

import org.jspecify.annotations.NullMarked;
