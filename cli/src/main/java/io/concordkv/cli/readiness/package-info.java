/// The checklist of `concord doctor --production`.
@NullMarked
package io.concordkv.cli.readiness;

import org.jspecify.annotations.NullMarked;
