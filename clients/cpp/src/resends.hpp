#pragma once

#include <functional>
#include <optional>
#include <string>

#include "core.hpp"

/// The rule for writes without a response, as in `docs/formats/idempotency-keys.md` and `clients/contract/resends.tsv`.
namespace concordkv::detail {

/// The idempotency key that the application has chosen, if any.
using ChosenKey = std::optional<std::string>;

/// Fails for a chosen key of a wrong length.
[[nodiscard]] Result<void> check_key(const std::string& call, const ChosenKey& key);
/// The error of a call that cannot honor a chosen key.
[[nodiscard]] Error misplaced_key(const std::string& call);
/// Adds the key to an unknown outcome. Other errors stay as they are.
[[nodiscard]] Error with_key(Error error, const ChosenKey& key);

/// Whether the application has passed the key of an error, which proves an earlier request.
[[nodiscard]] bool asks_again(const ChosenKey& key);
/// Turns the failure of a call that asks again into an unknown outcome, unless it holds for all requests with the key.
[[nodiscard]] Error keep_unknown(Error error, const ChosenKey& key);

/// Calls `send` until the outcome of a write is known, or cannot become known within the limit. After a request that
/// may have been executed, it sets `write.resent`.
[[nodiscard]] Result<void> deliver(const Core& core, KeyedWrite& write, const Limit& limit,
                                   const std::function<Result<void>(const Limit&)>& send);

/// Delivers a write of `KV` with the chosen key, or else with a generated one.
[[nodiscard]] Result<void> write_once(Core& core, Method method, const ChosenKey& chosen, const Limit& limit,
                                      const std::function<Result<void>(const Method&, const Limit&)>& send);

/// Stores the value of a result, and returns its error.
template <class Answer>
Result<void> move_to(Answer& answer, Result<Answer> result) {
  if (!result) {
    return unexpected(std::move(result).error());
  }
  answer = std::move(*result);
  return {};
}

template <class Answer>
Result<Answer> write_once(Core& core, const Method& method, const MessageLite& request, const ChosenKey& chosen,
                          const Limit& limit) {
  Answer answer;
  const auto send = [&](const Method& keyed, const Limit& own) {
    return move_to(answer, core.call<Answer>(keyed, request, own));
  };
  if (auto done = write_once(core, method, chosen, limit, send); !done) {
    return unexpected(std::move(done).error());
  }
  return answer;
}

}  // namespace concordkv::detail
