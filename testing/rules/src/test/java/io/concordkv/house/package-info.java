/// Tests of the architecture: permitted dependencies and banned classes of each module.
@NullMarked
package io.concordkv.house;

import org.jspecify.annotations.NullMarked;
