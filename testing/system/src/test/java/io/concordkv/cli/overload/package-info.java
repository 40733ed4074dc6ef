/// Members with a small heap under the largest calls that they permit.
@NullMarked
package io.concordkv.cli.overload;

import org.jspecify.annotations.NullMarked;
