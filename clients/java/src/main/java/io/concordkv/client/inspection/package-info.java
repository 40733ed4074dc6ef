/// Cluster inspection, backup schedules, journals and the state of etcd shadows.
@NullMarked
package io.concordkv.client.inspection;

import org.jspecify.annotations.NullMarked;
