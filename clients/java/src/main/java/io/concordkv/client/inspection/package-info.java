/// Cluster inspection and backup schedules.
@NullMarked
package io.concordkv.client.inspection;

import org.jspecify.annotations.NullMarked;
