/// The service `concordkv.v1.Inspection`: the state of a running cluster, for the console and for
/// operators. Each subject has a package below this one.
///
/// To add a call:
/// 1. Put its messages into the proto file of its subject, and the method into `inspection.proto`.
/// 2. Write its handler in a class that implements [InspectionCalls], and list that class in
///    `InspectionAssembly`.
/// 3. Choose the permission in its `MethodSpec`, and let learners serve it (`WITH_DATA`):
///
///    | the response shows | `MethodSpec` | the caller is |
///    |---|---|---|
///    | the cluster | `reads(method, ROOT).in(CLUSTER)` | `root` of the default keyspace |
///    | keys or clients of a keyspace | `reads(method, ROOT)` | `root` of the selected keyspace |
///
///    Both are checked against the local state, so they need no quorum.
/// 4. Read the node and its shards in `NodeLoop.inspect`. Ask all members with [MemberSurvey], and
///    add its silent members to the response. A live view is a call with a cursor that the client
///    repeats.
/// 5. Add an interface with its cases to `InspectionIT` (module `cli`), and the largest response to
///    `WorstCalls`.
///
/// This package is internal.
@NullMarked
package io.concordkv.inspection;

import org.jspecify.annotations.NullMarked;
