/// Decides when the calls of clients start: in a fair order under overload, and within the rate
/// limits of their keyspaces. [FairAdmission] has the overview.
///
/// This package is internal.
@NullMarked
package io.concordkv.node.admission;

import org.jspecify.annotations.NullMarked;
