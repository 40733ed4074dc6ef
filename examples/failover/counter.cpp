#include <concordkv/concordkv.hpp>

#include <algorithm>
#include <iostream>
#include <string>

namespace {

/// Writes the next number and returns it.
concordkv::Result<std::string> increment(const concordkv::Client& client) {
  const auto lock = client.lock("locks/counter");
  if (!lock) {
    return concordkv::unexpected(lock.error());
  }
  const auto last = client.get("counter");
  if (!last) {
    return concordkv::unexpected(last.error());
  }
  auto next = std::to_string((*last ? std::stoll((*last)->value) : 0) + 1);
  const auto done = client.commit({.when = {lock->guard()}, .then = {concordkv::Operation::put("counter", next)}});
  if (!done) {
    return concordkv::unexpected(done.error());
  }
  if (!done->succeeded) {
    return concordkv::unexpected(concordkv::Error{
        .kind = concordkv::ErrorKind::lease_lost, .call = "increment", .cause = "another program has the lock"});
  }
  return next;
}

int fail(const concordkv::Error& error) {
  std::cerr << error.message() << '\n';
  return 1;
}

}  // namespace

int main(int count, char** arguments) {
  const auto client = concordkv::Client::open({.endpoints = {arguments + 1, arguments + count}});
  if (!client) {
    return fail(client.error());
  }
  auto watch = client->watch(concordkv::KeyRange::prefix("counter"));
  if (!watch) {
    return fail(watch.error());
  }
  while (true) {
    if (const auto stop = client->get("stop"); stop && *stop) {
      return 0;
    }
    const auto next = increment(*client);
    if (!next) {
      std::cerr << "the round is repeated: " << next.error().message() << '\n';
      continue;
    }
    for (bool reported = false; !reported;) {
      const auto events = watch->next();
      if (!events) {
        return fail(events.error());
      }
      reported = std::ranges::any_of(*events, [&](const auto& event) { return event.kv.value == *next; });
    }
    std::cout << *next << std::endl;
  }
}
