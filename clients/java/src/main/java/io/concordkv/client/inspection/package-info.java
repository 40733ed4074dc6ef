/// The calls that show a running cluster.
@NullMarked
package io.concordkv.client.inspection;

import org.jspecify.annotations.NullMarked;
