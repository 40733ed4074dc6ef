/// The audit log: which client did what to which keys; see `docs/formats/audit.md`.
///
/// [AuditLog] takes entries from any thread and writes them in a thread of its own. [AuditFiles]
/// rotates the files, [HashChain] links the lines, and [AuditVerifier] checks them.
///
/// This package is internal.
@NullMarked
package io.concordkv.edge.audit;

import org.jspecify.annotations.NullMarked;
