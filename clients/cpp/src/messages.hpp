#pragma once

#include "concordkv/key_value.hpp"
#include "concordkv/transaction.hpp"
#include "concordkv/watch.hpp"
#include "core.hpp"
#include "etcd/rpc.pb.h"

/// Conversion between the types of the client and the messages of the etcd API.
namespace concordkv::detail {

inline constexpr Method range_method{"/etcdserverpb.KV/Range", repeatable_call};
inline constexpr Method local_range_method{"/etcdserverpb.KV/Range", local_read};
inline constexpr Method put_method{"/etcdserverpb.KV/Put", change};
inline constexpr Method remove_method{"/etcdserverpb.KV/DeleteRange", change};
inline constexpr Method txn_method{"/etcdserverpb.KV/Txn", change};
/// For transactions without a change, and for those that have no effect the second time.
inline constexpr Method repeatable_txn_method{"/etcdserverpb.KV/Txn", repeatable_call};

[[nodiscard]] KeyValue to_key_value(mvccpb::KeyValue&& message);
[[nodiscard]] std::vector<KeyValue> to_key_values(google::protobuf::RepeatedPtrField<mvccpb::KeyValue>&& messages);
[[nodiscard]] etcdserverpb::RangeRequest to_message(const KeyRange& range, const RangeOptions& options);
[[nodiscard]] etcdserverpb::PutRequest to_message(std::string_view key, std::string_view value,
                                                  const PutOptions& options);
[[nodiscard]] etcdserverpb::DeleteRangeRequest to_message(const KeyRange& range, bool previous);
[[nodiscard]] etcdserverpb::TxnRequest to_message(const Txn& txn);
[[nodiscard]] RangeResult to_result(etcdserverpb::RangeResponse&& answer);
[[nodiscard]] TxnResult to_result(etcdserverpb::TxnResponse&& answer);

/// Returns the part of `range` behind `key`.
[[nodiscard]] KeyRange behind(const KeyRange& range, const std::string& key);
/// Reads a range with the method that its options need.
[[nodiscard]] Result<RangeResult> read(Core& core, const KeyRange& range, const RangeOptions& options,
                                       const Limit& limit);
/// Executes a transaction. Repeats it if it has no changes, or if `repeatable` says that this is safe.
[[nodiscard]] Result<TxnResult> execute(Core& core, const Txn& txn, const Limit& limit, bool repeatable = false);

}  // namespace concordkv::detail
