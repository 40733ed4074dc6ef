#include "resends.hpp"

#include "backoff.hpp"
#include "failure.hpp"
#include "key_slots.hpp"

namespace concordkv::detail {

namespace {

constexpr std::size_t max_key_bytes = 255;
/// Members accept a resent write for 15 minutes.
constexpr std::chrono::minutes resend_limit{10};

/// Whether a further request would end in the same way.
bool is_final(const Error& error) {
  return error.name == "ANSWER_LEFT_OUT" || error.name == "RESPONSE_LOST" || error.name == "OUTCOME_FORGOTTEN" ||
         (error.name == "NO_SPACE" && error.may_be_applied());
}

/// Whether an error of a resent request is a rejection that would repeat itself.
bool ends_resends(const KeyedWrite& write, const Error& error) {
  if (write.store_commit) {  // members store its failure, and report that to the next request
    return error.name == "KEYSPACE_NOT_FOUND" || error.name == "KEYSPACE_CLOSING" || error.code == Code::unimplemented;
  }
  return is_lasting(error);
}

Error explain_missing_keys(Error error) {
  error.cause = "an idempotency key needs ConcordKV 1.2 or later: " + error.cause;
  error.next_step = "upgrade the members, or omit the key";
  return error;
}

}  // namespace

Result<void> check_key(const std::string& call, const ChosenKey& key) {
  if (key && (key->empty() || key->size() > max_key_bytes)) {
    return unexpected(Error{.call = call,
                            .cause = "the idempotency key has " + std::to_string(key->size()) + " bytes",
                            .next_step = "use a key of 1 to 255 bytes"});
  }
  return {};
}

Error misplaced_key(const std::string& call) {
  return {.call = call,
          .cause = "an idempotency key names one whole write",
          .next_step = "pass it to `put`, `remove`, `add`, `transact`, or a `batch` or `commit` that writes"};
}

Error with_key(Error error, const ChosenKey& key) {
  error.idempotency_key = error.may_be_applied() ? key.value_or("") : "";
  return error;
}

bool asks_again(const ChosenKey& key) { return key && key->starts_with(generated_prefix); }

Error keep_unknown(Error error, const ChosenKey& key) {
  const bool definite =
      !error.may_be_applied() && is_one_of(error.name, {"INVALID_IDEMPOTENCY_KEY", "IDEMPOTENCY_KEY_REUSED",
                                                        "NOT_AN_INTEGER", "INTEGER_OVERFLOW", "OUT_OF_BOUNDS"});
  if (!asks_again(key) || definite) {
    return error;
  }
  if (!error.may_be_applied()) {
    error.kind = ErrorKind::outcome_unknown;
    error.cause = "an earlier request may have been applied, and asking again failed: " + error.cause;
    if (error.code == Code::unimplemented || error.name == "UPGRADE_NOT_FINALIZED") {
      error.next_step = read_the_data;
    }
  }
  return with_key(std::move(error), key);
}

Result<void> deliver(const Core& core, KeyedWrite& write, const Limit& limit,
                     const std::function<Result<void>(const Limit&)>& send) {
  auto result = send(limit);
  if (!result && write.chosen && result.error().code == Code::unimplemented && !result.error().may_be_applied()) {
    return unexpected(explain_missing_keys(std::move(result).error()));
  }
  if (result || !result.error().may_be_applied() || is_final(result.error())) {
    return result;
  }
  Error unknown = std::move(result).error();
  write.resent = true;
  const auto end = std::min(limit.deadline, after(write.first_sent, resend_limit));
  for (int retries = 0; Clock::now() < end && !limit.stop.stop_requested(); retries++) {
    result = send({std::min(end, after(Clock::now(), core.options().call_timeout)), limit.stop});
    if (result || result.error().name == "IDEMPOTENCY_KEY_REUSED" || result.error().name == "ALREADY_COMMITTED") {
      return result;
    }
    // Any other rejection says nothing about the earlier requests.
    const Error& error = result.error();
    if (is_final(error)) {
      return result;
    }
    if (ends_resends(write, error)) {
      unknown.cause += "; it cannot be resent: " + error.cause;
      if (error.code == Code::unimplemented) {
        unknown.next_step = "the change may have been applied: retry with a condition";
      }
      break;
    }
    if (names_shard(error)) {
      unknown = caused_by(std::move(unknown), error);
    }
    const auto pause = backoff(retries, end);
    if (Clock::now() + pause >= end || !sleep_unless_stopped(pause, limit.stop)) {
      break;
    }
  }
  return unexpected(std::move(unknown));
}

Result<void> write_once(Core& core, Method method, const ChosenKey& chosen, const Limit& limit,
                        const std::function<Result<void>(const Method&, const Limit&)>& send) {
  if (auto valid = check_key(method.name(), chosen); !valid) {
    return valid;
  }
  auto slot = chosen ? std::nullopt : std::optional(core.key_slots().acquire());
  KeyedWrite write{.key = slot ? slot->key() : chosen.value_or(""), .chosen = chosen.has_value()};
  method.write = &write;
  auto result = deliver(core, write, limit, [&](const Limit& own) { return send(method, own); });
  if (slot && (result || !result.error().may_be_applied())) {
    core.key_slots().release(std::move(*slot));
  }
  return result ? result : unexpected(with_key(keep_unknown(std::move(result).error(), chosen), write.key));
}

}  // namespace concordkv::detail
