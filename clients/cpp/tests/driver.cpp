/// The driver of the contract of all clients: see `clients/contract/README.md`.

#include <algorithm>
#include <atomic>
#include <concordkv/concordkv.hpp>
#include <condition_variable>
#include <future>
#include <iostream>
#include <iterator>
#include <mutex>
#include <random>
#include <sstream>
#include <thread>

#include "public_calls.hpp"

namespace {

using concordkv::Client;
using concordkv::Error;
using concordkv::ErrorKind;
using concordkv::KeyRange;
using concordkv::Lock;
using concordkv::LockOptions;
using concordkv::Operation;
using concordkv::Result;
using std::chrono::milliseconds;
using std::chrono::seconds;
using Words = std::vector<std::string>;
using ChosenKey = std::optional<std::string>;

std::string kind_of(const Error& error) {
  switch (error.kind) {
    case ErrorKind::invalid:
      return "invalid";
    case ErrorKind::rejected:
      return "refused";
    case ErrorKind::unreachable:
      return "unreachable";
    case ErrorKind::outcome_unknown:
      return "unknown";
    case ErrorKind::timeout:
      return "timeout";
    case ErrorKind::compacted:
      return "compacted";
    case ErrorKind::lease_lost:
      return "lost";
    case ErrorKind::conflict:
    case ErrorKind::cancelled:
      break;
  }
  return "other";
}

Words split(const std::string& text, char separator) {
  Words words;
  std::istringstream stream(text);
  for (std::string word; std::getline(stream, word, separator);) {
    words.push_back(word);
  }
  return words;
}

milliseconds millis(const std::string& word) { return milliseconds(std::stoll(word)); }
seconds ttl_of(const std::string& word) { return seconds(std::stoll(word)); }
Words truth(bool value) { return {value ? "true" : "false"}; }
Words value_if_any(const std::optional<concordkv::KeyValue>& pair) { return pair ? Words{pair->value} : Words(); }

std::int64_t number_at(const Words& words, std::size_t index) {
  return index < words.size() ? std::stoll(words[index]) : 0;
}

/// The words after the command and its client.
Words arguments(const Words& words) { return {words.begin() + 2, words.end()}; }

/// The bounds from this word on.
concordkv::Bounds bounds_at(const Words& words, std::size_t index) {
  const auto bound = [&](std::size_t at) {
    return at < words.size() && words[at] != "-" ? std::optional(number_at(words, at)) : std::nullopt;
  };
  return {bound(index), bound(index + 1)};
}

/// Splits a text at the first separator. Without one, the second part is empty.
std::pair<std::string, std::string> cut(const std::string& text, char separator) {
  const auto at = text.find(separator);
  return {text.substr(0, at), at == std::string::npos ? "" : text.substr(at + 1)};
}

std::string shown(const std::string& key, const std::string& value) { return key + "=" + value; }

Words append(Words results, const std::vector<concordkv::KeyValue>& pairs) {
  for (const auto& pair : pairs) {
    results.push_back(shown(pair.key, pair.value));
  }
  return results;
}

Words scan(concordkv::Pages pages) {
  Words results;
  for (auto page = pages.next().value(); !page.empty(); page = pages.next().value()) {
    results = append(std::move(results), page);
  }
  return results;
}

Words get_many(const Client& client, const Words& keys) {
  Words results;
  const auto pairs = client.get_many(keys).value();
  std::ranges::transform(pairs, std::back_inserter(results),
                         [](const auto& pair) { return pair ? shown(pair->key, pair->value) : "-"; });
  return results;
}

Words put_many(const Client& client, const Words& words) {
  std::vector<std::pair<std::string, std::string>> pairs;
  std::ranges::transform(words, std::back_inserter(pairs), [](const auto& word) { return cut(word, '='); });
  Words results;
  for (const auto& result : client.put_many(pairs)) {
    results.push_back(result ? std::to_string(result->revision) : kind_of(result.error()));
  }
  return results;
}

void create_keyspace(const Client& client, const Words& words) {
  concordkv::KeyspaceOptions options{.shards = std::stoi(words.at(3)), .replicas = std::stoi(words.at(5))};
  if (words.at(4) == "tag") {
    options.partitioning = concordkv::Partitioning::tag;
  } else if (words.at(4) != "key") {
    options.partitioning = concordkv::Partitioning::path;
    options.path_segments = std::stoi(words.at(4));
  }
  client.create_keyspace(words.at(2), options).value();
}

Words batch(const Client& client, const Words& steps, const concordkv::BatchOptions& options) {
  concordkv::Txn txn;
  for (const auto& step : steps) {
    const auto [verb, pair] = cut(step, ':');
    const auto [key, value] = cut(pair, '=');
    if (verb == "if") {
      txn.when.push_back(concordkv::value_of(key) == value);
    } else if (verb == "put") {
      txn.then.push_back(Operation::put(key, value));
    } else if (verb == "delete") {
      txn.then.push_back(Operation::remove(key));
    } else {
      txn.then.push_back(Operation::get(verb == "scan" ? KeyRange::prefix(key) : KeyRange(key)));
    }
  }
  const auto done = (txn.when.empty() ? client.batch(txn.then, options) : client.commit(txn, options)).value();
  auto results = truth(done.succeeded);
  for (const auto& each : done.results) {
    results = append(std::move(results), each.kvs);
  }
  return results;
}

/// Returns nothing if the command is none of those for keys and ranges.
std::optional<Words> use_keys(const Client& client, const Words& words, const ChosenKey& chosen) {
  const auto& command = words.at(0);
  if (command == "get_many") {
    return get_many(client, arguments(words));
  }
  if (command == "put_many") {
    return put_many(client, arguments(words));
  }
  if (command == "batch") {
    return batch(client, arguments(words), {.idempotency_key = chosen});
  }
  const auto& key = words.at(2);
  const auto prefix = KeyRange::prefix(key);
  if (command == "get") {
    return value_if_any(client.get(key, {.revision = number_at(words, 3)}).value());
  }
  if (command == "delete") {
    (void)client.remove(key, {.idempotency_key = chosen}).value();
    return Words();
  }
  if (command == "delete_range") {
    return Words{std::to_string(client.remove(prefix, {.idempotency_key = chosen}).value().removed)};
  }
  if (command == "count") {
    return Words{std::to_string(client.range(prefix, {.count_only = true}).value().count)};
  }
  if (command == "revision") {
    return Words{std::to_string(client.range(prefix, {.limit = 1}).value().revision)};
  }
  if (command == "range") {
    return append({},
                  client.range(prefix, {.limit = number_at(words, 3), .revision = number_at(words, 4)}).value().kvs);
  }
  if (command == "list") {
    return scan(client.pages(prefix, 1000, {.revision = number_at(words, 3)}));
  }
  return std::nullopt;
}

/// Returns whether the token stops within the limit.
bool stops(const std::stop_token& token, std::chrono::nanoseconds limit) {
  std::mutex mutex;
  std::unique_lock lock(mutex);
  std::condition_variable_any().wait_for(lock, token, limit, [] { return false; });
  return token.stop_requested();
}

concordkv::Options options_of(const Words& words) {
  concordkv::Options options{.endpoints = split(words.at(2), ','), .call_timeout = seconds(30)};
  const std::map<std::string, std::string*> texts{{"keyspace", &options.keyspace},
                                                  {"user", &options.user},
                                                  {"password", &options.password},
                                                  {"proxy", &options.proxy}};
  bool hang = false;
  for (std::size_t i = 3; i < words.size(); i++) {
    const auto name = words[i].substr(0, words[i].find('='));
    const auto value = words[i].substr(name.size() + 1);
    if (name == "timeout") {
      options.call_timeout = millis(value);
    } else if (name == "follow") {
      options.follow_members = millis(value);
    } else if (name == "ca") {
      options.tls = {.ca_file = value};
    } else if (name == "cert") {
      options.tls.value().cert_file = value;
    } else if (name == "key") {
      options.tls.value().key_file = value;
    } else if (name == "hang") {
      hang = value == "true";
    } else {
      *texts.at(name) = value;
    }
  }
  if (hang) {
    options.password_supplier = [password = options.password, called = std::make_shared<std::atomic<bool>>()] {
      if (!called->exchange(true)) {
        std::this_thread::sleep_for(std::chrono::hours(24));
      }
      return password;
    };
  }
  return options;
}

Words contend(const Client& client, const Words& words) {
  std::atomic<int> holders = 0;
  std::atomic<int> successes = 0;
  const auto work = [&] {
    for (int round = std::stoi(words.at(4)); round > 0; round--) {
      auto lock = client.lock(words.at(2), {.ttl = seconds(120), .wait = millis(words.at(5))});
      if (!lock && lock.error().kind == ErrorKind::timeout) {
        continue;
      }
      auto& held = lock.value();
      if (++holders != 1) {
        throw std::runtime_error("the lock has two holders");
      }
      std::this_thread::sleep_for(milliseconds(1));
      holders--;
      successes++;
      held.unlock().value();
    }
  };
  std::vector<std::future<void>> workers(std::stoul(words.at(3)));
  std::ranges::generate(workers, [&work] { return std::async(std::launch::async, work); });
  for (auto& worker : workers) {
    worker.get();
  }
  return {std::to_string(successes)};
}

void interrupt(const Client& client, const Words& words) {
  const auto ttl = ttl_of(words.at(3));
  client.lock(words.at(2), {.ttl = ttl}).value().unlock().value();  // opens the connection
  const auto begin = std::chrono::steady_clock::now();
  auto first = client.lock(words.at(2), {.ttl = ttl}).value();
  const auto usual = std::chrono::steady_clock::now() - begin;
  first.unlock().value();
  std::minstd_rand random(std::random_device{}());
  for (int round = std::stoi(words.at(4)); round > 0; round--) {
    const std::jthread caller(
        [&](const std::stop_token& stop) { (void)client.lock(words.at(2), {.ttl = ttl, .stop = stop}); });
    std::this_thread::sleep_for(usual * std::uniform_real_distribution(0.0, 2.0)(random));
  }
}

/// A wait for a lock in the background. The destructor cancels it.
struct Waiter {
  std::future<Result<Lock>> result;
  std::jthread thread;
};

struct CountedCopy {
  concordkv::LocalCopy copy;
  std::shared_ptr<std::atomic<int>> changes = std::make_shared<std::atomic<int>>();
};

class Driver {
 public:
  /// Returns the results of a command, or throws its error.
  Words run(const Words& words) {
    const auto& command = words.at(0);
    if (command == "keyed") {
      return ask_client(clients_.at(words.at(3)), arguments(words), words.at(1) == "-" ? "" : words.at(1));
    }
    if (command == "last_key") {
      return {last_key_.empty() ? "-" : last_key_};
    }
    if (command == "last_counter") {
      return {last_counter_};
    }
    if (command == "last_result") {
      return {last_result_};
    }
    if (command == "calls") {
      const auto calls = concordkv::test::PublicCalls::in(CONCORDKV_HEADERS);
      Words results{"cpp"};
      results.insert(results.end(), calls.begin(), calls.end());
      return results;
    }
    const auto& handle = words.at(1);
    if (command == "open") {
      clients_.insert_or_assign(handle, Client::open(options_of(words)).value());
      return {};
    }
    if (command == "close") {
      close(handle);
      return {};
    }
    if (clients_.contains(handle)) {
      return ask_client(clients_.at(handle), words);
    }
    if (command == "scan") {
      return scan(snapshots_.at(handle).pages());
    }
    if (command == "cursor") {
      return {snapshots_.contains(handle) ? snapshots_.at(handle).cursor() : watches_.at(handle).cursor()};
    }
    if (command == "proclaim") {
      leaders_.at(handle).proclaim(words.at(2)).value();
      return {};
    }
    if (command == "resume") {
      watches_.insert_or_assign(words.at(2), snapshots_.at(handle).watch().value());
      return {};
    }
    if (command == "next") {
      return next(watches_.at(handle), millis(words.at(2)));
    }
    if (command == "granted") {
      granted(handle, millis(words.at(2)));
      return {};
    }
    if (copies_.contains(handle)) {
      return ask_copy(copies_.at(handle), command);
    }
    return locks_.contains(handle) ? ask_holder(locks_.at(handle), words) : ask_holder(leaders_.at(handle), words);
  }

  void note(const Error& error) {
    last_key_ = error.may_be_applied() ? error.idempotency_key : last_key_;
    last_result_ = error.earlier_result;
    last_counter_ = (error.key.empty() ? "-" : error.key) + " " +
                    (error.ttl.count() == 0 ? "-" : std::to_string(error.ttl.count()));
  }

 private:
  void close(const std::string& handle) {
    waiters_.erase(handle);
    watches_.erase(handle);
    copies_.erase(handle);
    clients_.erase(handle);
    if (auto lease = leases_.extract(handle)) {
      lease.mapped().revoke().value();
    }
    if (auto lock = locks_.extract(handle)) {
      lock.mapped().unlock().value();
    }
    if (auto leader = leaders_.extract(handle)) {
      leader.mapped().resign().value();
    }
  }

  Words ask_client(const Client& client, const Words& words, const ChosenKey& chosen = {}) {
    const auto& command = words.at(0);
    if (command == "transact" || command == "transact_across") {
      return transact(client, command == "transact_across", arguments(words), chosen);
    }
    if (auto results = use_keys(client, words, chosen)) {
      return std::move(*results);
    }
    const auto& subject = words.at(2);
    if (command == "add") {
      auto options = expiry_at(words, 6);
      options.idempotency_key = chosen;
      return {std::to_string(client.add(subject, number_at(words, 3), bounds_at(words, 4), options).value())};
    }
    if (command == "race") {
      return race(client, words);
    }
    if (command == "leader") {
      return value_if_any(client.leader(subject).value());
    }
    if (command == "contend") {
      return contend(client, words);
    }
    if (command == "guarded") {
      const auto guard = locks_.contains(subject) ? locks_.at(subject).guard() : leaders_.at(subject).guard();
      const auto put = concordkv::Operation::put(words.at(3), words.at(4));
      return truth(client.commit({.when = {guard}, .then = {put}}).value().succeeded);
    }
    if (command == "put") {
      concordkv::PutOptions options{.idempotency_key = chosen};
      if (words.size() > 4) {
        options.ttl = ttl_of(words[4]);
      }
      (void)client.put(subject, words.at(3), options).value();
    } else if (command == "attach") {
      (void)client.put(words.at(3), words.at(4), {.lease = leases_.at(subject).id()}).value();
    } else if (command == "create") {
      create_keyspace(client, words);
    } else if (command == "observe") {
      auto leaders = client.observe(subject).value();
      while (leaders.next().value().value != words.at(3)) {
      }
    } else if (command == "interrupt") {
      interrupt(client, words);
    } else {
      create(client, words);
    }
    return {};
  }

  [[nodiscard]] concordkv::AddOptions expiry_at(const Words& words, std::size_t index) const {
    const auto [kind, value] = cut(index < words.size() ? words[index] : "", '/');
    return {.lease = kind == "lease" ? leases_.at(value).id() : 0,
            .ttl = kind == "ttl" ? std::optional(ttl_of(value)) : std::nullopt};
  }

  Words transact(const Client& client, bool across, Words steps, const ChosenKey& chosen) {
    concordkv::TransactOptions options{.idempotency_key = chosen};
    if (!steps.empty() && steps.front().starts_with("within:")) {
      options.timeout = millis(cut(steps.front(), ':').second);
      steps.erase(steps.begin());
    }
    const auto in_one = [&](concordkv::Transaction& only) { return run_steps(steps, &only, nullptr); };
    const auto in_all = [&](concordkv::Keyspaces& all) { return run_steps(steps, &all.in(""), &all); };
    return (across ? client.transact_across(in_all, options) : client.transact(in_one, options)).value();
  }

  Words race(const Client& client, const Words& words) {
    std::atomic<int> runs = 0;
    const auto work = [&](const Words& steps) {
      for (auto round = number_at(words, 3); round > 0; round--) {
        const auto block = [&](concordkv::Transaction& only) {
          runs++;
          return run_steps(steps, &only, nullptr);
        };
        (void)client.transact(block).value();
      }
    };
    Words steps(words.begin() + 4, words.end());
    std::vector<std::future<void>> callers(std::stoul(words.at(2)));
    for (auto& caller : callers) {
      caller = std::async(std::launch::async, work, steps);
      std::ranges::reverse(steps);
    }
    for (auto& caller : callers) {
      caller.get();
    }
    return {std::to_string(runs)};
  }

  Result<Words> run_steps(const Words& steps, concordkv::Transaction* part, concordkv::Keyspaces* all) {
    Words results;
    for (const auto& step : steps) {
      if (all != nullptr && step.starts_with("in:")) {
        part = &all->in(cut(step, ':').second);
      } else if (step.starts_with("try:")) {
        Words ignored;
        std::ignore = run_step(cut(step, ':').second, *part, ignored);
      } else if (const auto done = run_step(step, *part, results); !done) {
        return concordkv::unexpected(done.error());
      }
    }
    return results;
  }

  Result<void> run_step(const std::string& step, concordkv::Transaction& transaction, Words& results) {
    const auto [verb, pair] = cut(step, ':');
    const auto [key, value] = cut(pair, '=');
    if (verb == "guard") {
      return locks_.contains(key) ? transaction.guard(locks_.at(key)) : transaction.guard(leaders_.at(key));
    }
    if (verb == "fail" || verb == "unless") {
      const auto found = verb == "fail" ? std::optional<std::string>("") : transaction.get(key);
      if (!found || *found) {
        return concordkv::unexpected(found ? Error{.kind = ErrorKind::cancelled, .call = "block", .cause = "it fails"}
                                           : found.error());
      }
    } else if (verb == "sum") {
      const auto numbers = split(value, ',');
      transaction.add(key, number_at(numbers, 0), bounds_at(numbers, 1), expiry_at(numbers, 3));
    } else if (verb == "sleep") {
      std::this_thread::sleep_for(millis(key));
    } else if (verb == "fetch") {
      const auto pairs = transaction.get_many(split(key, ','));
      if (!pairs) {
        return concordkv::unexpected(pairs.error());
      }
      for (const auto& each : *pairs) {
        if (each) {
          results.push_back(shown(each->key, each->value));
        }
      }
    } else if (verb == "put") {
      transaction.put(key, value);
    } else if (verb == "delete") {
      transaction.remove(key);
    } else if (verb == "scan") {
      const auto found = transaction.range(KeyRange::prefix(key));
      if (!found) {
        return concordkv::unexpected(found.error());
      }
      for (const auto& each : *found) {
        results.push_back(shown(each.first, each.second));
      }
    } else if (const auto found = transaction.get(key); !found) {
      return concordkv::unexpected(found.error());
    } else if (verb == "add") {
      transaction.put(key, std::to_string(std::stoll(found->value_or("0")) + std::stoll(value)));
    } else if (const auto& stored = *found) {
      if (verb == "result") {
        return transaction.set_result(*stored);
      }
      results.push_back(shown(key, *stored));
    }
    return {};
  }

  void create(const Client& client, const Words& words) {
    const auto& command = words.at(0);
    const auto& handle = words.at(2);
    const auto& name = words.at(3);
    const auto prefix = KeyRange::prefix(name);
    if (command == "watch" || command == "watch_key") {
      const auto range = command == "watch" ? prefix : KeyRange(name);
      watches_.insert_or_assign(handle, client.watch(range, {.start_revision = number_at(words, 4)}).value());
    } else if (command == "watch_after") {
      watches_.insert_or_assign(handle, client.snapshot_at(prefix, words.at(4)).value().watch().value());
    } else if (command == "snapshot") {
      snapshots_.insert_or_assign(
          handle, (words.size() > 4 ? client.snapshot_at(prefix, words[4]) : client.snapshot(prefix)).value());
    } else if (command == "lease") {
      leases_.insert_or_assign(handle, client.grant_lease(ttl_of(name)).value());
    } else if (command == "lock") {
      locks_.insert_or_assign(handle,
                              client.lock(name, {.ttl = ttl_of(words.at(4)), .wait = millis(words.at(5))}).value());
    } else if (command == "campaign") {
      const LockOptions options{.ttl = ttl_of(words.at(5)), .wait = millis(words.at(6))};
      leaders_.insert_or_assign(handle, client.campaign(name, words.at(4), options).value());
    } else if (command == "queue") {
      // The scenario may close its client first.
      std::packaged_task<Result<Lock>(std::stop_token)> wait(
          [own = client.with_timeout(seconds(30)), name, ttl = ttl_of(words.at(4))](std::stop_token stop) {
            return own.lock(name, {.ttl = ttl, .stop = std::move(stop)});
          });
      auto& waiter = waiters_[handle];
      waiter.result = wait.get_future();
      waiter.thread = std::jthread(std::move(wait));
    } else if (command == "copy") {
      concordkv::LocalCopyOptions options;
      options.max_bytes = words.size() > 4 ? std::stoul(words[4]) : options.max_bytes;
      CountedCopy counted{client.local_copy(name, options).value()};
      counted.copy.on_change([changes = counted.changes](const concordkv::LocalCopy::Change& change) {
        *changes += change.reloaded || !change.events.empty() ? 1 : 0;
      });
      copies_.insert_or_assign(handle, std::move(counted));
    } else {
      throw std::invalid_argument("unknown command " + command);
    }
  }

  void granted(const std::string& handle, milliseconds limit) {
    if (waiters_.at(handle).result.wait_for(limit) == std::future_status::timeout) {
      throw concordkv::bad_expected_access(Error{.kind = ErrorKind::timeout, .call = "granted", .cause = "not yet"});
    }
    locks_.insert_or_assign(handle, waiters_.extract(handle).mapped().result.get().value());
  }

  static Words next(concordkv::Watch& watch, milliseconds limit) {
    Words results;
    const auto events = watch.next(limit).value();
    for (const auto& event : events) {
      const bool put = event.type == concordkv::Event::Type::put;
      results.push_back(put ? "put:" + event.kv.key + "=" + event.kv.value : "delete:" + event.kv.key);
    }
    return results;
  }

  static Words ask_copy(const CountedCopy& counted, const std::string& command) {
    if (command == "stale") {
      return truth(counted.copy.stale().has_value());
    }
    if (command == "changes") {
      return {std::to_string(*counted.changes)};
    }
    return append({}, counted.copy.pairs());
  }

  template <class Holder>
  static Words ask_holder(const Holder& holder, const Words& words) {
    if (words.at(0) == "token") {
      return {std::to_string(holder.fencing_revision())};
    }
    return truth(words.at(0) == "held" ? holder.held() : stops(holder.lost(), millis(words.at(2))));
  }

  std::string last_key_;
  std::string last_result_;
  std::string last_counter_;
  std::map<std::string, Client> clients_;
  std::map<std::string, concordkv::Watch> watches_;
  std::map<std::string, CountedCopy> copies_;
  std::map<std::string, concordkv::Snapshot> snapshots_;
  std::map<std::string, concordkv::Lease> leases_;
  std::map<std::string, Lock> locks_;
  std::map<std::string, concordkv::Leadership> leaders_;
  std::map<std::string, Waiter> waiters_;
};

std::string answer(Driver& driver, const std::string& line) {
  try {
    std::string text = "ok";
    for (const auto& result : driver.run(split(line, ' '))) {
      text += " " + result;
    }
    return text;
  } catch (const concordkv::bad_expected_access<Error>& failure) {
    const auto& error = failure.error();
    driver.note(error);
    return "error " + kind_of(error) + " " + (error.name.empty() ? "-" : error.name) + " " + error.message();
  } catch (const std::exception& failure) {
    return std::string("error other - ") + failure.what();
  }
}

}  // namespace

int main() {
  Driver driver;
  for (std::string line; std::getline(std::cin, line);) {
    auto text = answer(driver, line);
    std::ranges::replace(text, '\n', ' ');
    std::cout << text << '\n' << std::flush;
  }
}
