// Package conformance runs the storage tests of Kubernetes and the validators of etcd's robustness suite against
// ConcordKV, or against the program that CONCORD_TEST_SERVER names. It needs Linux. See docs/conformance.md.
package conformance
