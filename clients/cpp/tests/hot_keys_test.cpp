#include "hot_keys.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <fstream>
#include <future>
#include <sstream>
#include <thread>

namespace concordkv::test {

namespace {

using detail::HotKeys;
using detail::TimePoint;
using detail::Turn;

/// A table in virtual time. Its waiters read the clock once in each millisecond of real time.
class Turns : public testing::Test {
 protected:
  static constexpr std::chrono::microseconds max_hold{1000};

  void advance(detail::Clock::duration time) { now = now.load() + time; }

  std::unique_ptr<Turn> turn(TimePoint deadline = TimePoint::max()) { return std::make_unique<Turn>(table, deadline); }

  static std::vector<HotKeys::Key> keys(std::size_t first, std::size_t count) {
    std::vector<HotKeys::Key> all;
    while (all.size() < count) {
      all.emplace_back("", std::to_string(first + all.size()));
    }
    return all;
  }

  /// Whether a transaction that reads and writes the key gets a turn without a wait.
  bool gets_turn(const std::string& key) {
    const auto own = turn(now);
    const bool acquired = own->before_read("", key);
    own->wrote("", key);
    return acquired;
  }

  /// Starts a transaction on the key 0, and returns when it is in the queue. Its result is its place, or 0.
  /// @param end if valid, the transaction waits for it before it ends
  std::future<int> enqueue(TimePoint deadline = TimePoint::max(), const std::shared_future<void>& end = {}) {
    std::promise<void> queued;
    auto ready = queued.get_future();
    auto result = std::async(std::launch::async, [this, deadline, end, queued = std::move(queued)]() mutable {
      const auto own = turn(deadline);
      on_clock = &queued;  // the table is locked from its first use of the clock until the wait
      const int place = own->after_conflict(keys(0, 1), true) ? ++served : 0;
      if (end.valid()) {
        end.wait();
      }
      return place;
    });
    ready.wait();
    return result;
  }

  static inline thread_local std::promise<void>* on_clock = nullptr;
  std::atomic<TimePoint> now = TimePoint();
  std::atomic<int> served = 0;
  HotKeys table{[this] {
                  if (on_clock != nullptr) {
                    std::exchange(on_clock, nullptr)->set_value();
                  }
                  return now.load();
                },
                max_hold};
};

TEST_F(Turns, waiters_are_served_first_in_first_out) {
  auto holder = turn();
  ASSERT_TRUE(holder->after_conflict(keys(0, 1), true));
  EXPECT_FALSE(holder->after_conflict(keys(1, 1), true)) << "a second turn";
  std::vector<std::future<int>> waiters(5);
  std::ranges::generate(waiters, [this] { return enqueue(); });
  holder.reset();
  int place = 0;
  for (auto& waiter : waiters) {
    EXPECT_EQ(waiter.get(), ++place);
  }
}

TEST_F(Turns, a_waiter_bypasses_a_stuck_holder) {
  auto holder = turn();
  ASSERT_TRUE(holder->after_conflict(keys(0, 1), true));
  auto waiter = enqueue();
  advance(max_hold);
  EXPECT_EQ(waiter.get(), 0);
  holder.reset();
  EXPECT_TRUE(gets_turn("0"));
}

TEST_F(Turns, each_holder_gets_the_full_time) {
  auto holder = turn();
  ASSERT_TRUE(holder->after_conflict(keys(0, 1), true));
  std::promise<void> end;
  auto second = enqueue(TimePoint::max(), end.get_future().share());
  advance(max_hold / 2);
  holder.reset();
  advance(max_hold / 2);
  auto third = enqueue();
  gets_turn("0");  // it locks the table, so the third one has made its decision
  end.set_value();
  EXPECT_EQ(second.get(), 1);
  EXPECT_EQ(third.get(), 2);
}

TEST_F(Turns, a_waiter_leaves_halfway_to_its_deadline) {
  auto holder = turn();
  ASSERT_TRUE(holder->after_conflict(keys(0, 1), true));
  auto hasty = enqueue(now.load() + max_hold);
  auto patient = enqueue();
  advance(max_hold / 2);
  EXPECT_EQ(hasty.get(), 0);
  holder.reset();
  EXPECT_EQ(patient.get(), 1);
}

TEST_F(Turns, keys_join_the_first_group_and_stay_in_their_own) {
  turn()->after_conflict(keys(0, 1), true);
  turn()->after_conflict(keys(1, 1), true);
  const auto holder = turn();
  ASSERT_TRUE(holder->after_conflict(keys(0, 3), true));
  EXPECT_FALSE(gets_turn("0"));
  EXPECT_TRUE(gets_turn("1"));
  EXPECT_FALSE(gets_turn("2"));
  EXPECT_FALSE(turn()->after_conflict(keys(3, 1), false)) << "an interrupted run starts no group";
}

TEST_F(Turns, groups_keys_and_their_time_are_limited) {
  turn()->after_conflict(keys(0, 17), true);
  EXPECT_TRUE(gets_turn("15"));
  EXPECT_FALSE(gets_turn("16"));
  for (std::size_t key = 16; key <= HotKeys::max_keys; key++) {
    turn()->after_conflict(keys(key, 1), true);
  }
  EXPECT_FALSE(gets_turn("0"));
  EXPECT_TRUE(gets_turn("1"));
  advance(HotKeys::retention - max_hold);
  turn()->after_conflict(keys(1, 1), true);
  advance(max_hold);
  EXPECT_TRUE(gets_turn("1"));
  EXPECT_FALSE(gets_turn("2"));
}

TEST_F(Turns, a_wrong_guess_stops_the_waits_until_the_next_conflict) {
  turn()->after_conflict(keys(0, 2), true);
  EXPECT_FALSE(turn()->before_read("other", KeyRange::all()));
  EXPECT_TRUE(turn()->before_read("", KeyRange::all()));
  EXPECT_FALSE(gets_turn("0"));
  EXPECT_TRUE(gets_turn("1"));
  EXPECT_TRUE(gets_turn("1"));
  turn()->after_conflict(keys(0, 1), true);
  EXPECT_TRUE(gets_turn("0"));
}

/// Replays the lines of one scenario in `turns.tsv`.
class TurnScenario {
 public:
  TurnScenario() = default;
  TurnScenario(const TurnScenario&) = delete;
  TurnScenario& operator=(const TurnScenario&) = delete;
  ~TurnScenario() {
    now_ = TimePoint(std::chrono::hours(1));  // it ends all waits
    end_.set_value();
  }

  void replay(const std::string& line) {
    int millis = 0;
    std::string name;
    std::string event;
    std::string letters;
    std::string expected;
    std::istringstream(line) >> millis >> name >> event >> letters >> expected;
    now_ = TimePoint(std::chrono::milliseconds(millis));
    auto& turn = turns_[name];
    if (!turn) {
      turn = std::make_unique<Turn>(table_, now_.load() + std::chrono::seconds(5));
    }
    if (event == "write") {
      turn->wrote("", letters);
    } else if (event == "end") {
      turn.reset();
    } else if (event != "wake") {
      ask(name, event == "read", letters, expected == "waits");
    }
    if (expected == "holds" || expected == "passes") {
      auto& result = results_.at(name);
      ASSERT_EQ(result.wait_for(std::chrono::minutes(1)), std::future_status::ready) << line;
      ASSERT_EQ(result.get(), expected == "holds") << line;
    }
  }

 private:
  void ask(const std::string& name, bool read, const std::string& letters, bool waits) {
    std::packaged_task<bool()> task([turn = turns_.at(name).get(), read, letters] {
      std::vector<HotKeys::Key> keys;
      for (const char letter : letters) {
        keys.emplace_back("", std::string(1, letter));
      }
      return read ? turn->before_read("", letters) : turn->after_conflict(keys, true);
    });
    results_[name] = task.get_future();
    if (name == "outer" || name == "nested") {
      task();
      return;
    }
    std::promise<void> locked;
    const auto ready = locked.get_future();
    threads_.emplace_back([task = std::move(task), locked = std::move(locked), ended = ended_]() mutable {
      on_clock_ = &locked;
      task();
      ended.wait();  // a new thread could get the same ID
    });
    if (waits) {
      ready.wait();
      Turn(table_, now_).before_read("", "-");  // it locks the table, so the other one has made its decision
    }
  }

  static inline thread_local std::promise<void>* on_clock_ = nullptr;
  std::atomic<TimePoint> now_ = TimePoint();
  HotKeys table_{[this] {
    if (on_clock_ != nullptr) {
      std::exchange(on_clock_, nullptr)->set_value();
    }
    return now_.load();
  }};
  std::map<std::string, std::unique_ptr<Turn>> turns_;
  std::map<std::string, std::future<bool>> results_;
  std::promise<void> end_;
  std::shared_future<void> ended_ = end_.get_future().share();
  std::vector<std::jthread> threads_;
};

TEST_F(Turns, the_scenarios_of_the_contract_hold) {
  std::ifstream file(CONCORDKV_TURN_SCENARIOS);
  std::unique_ptr<TurnScenario> scenario;
  for (std::string line; std::getline(file, line) && !HasFatalFailure();) {
    if (line.contains('\t')) {
      scenario->replay(line);
    } else if (!line.empty() && !line.starts_with('#')) {
      scenario = std::make_unique<TurnScenario>();
    }
  }
  EXPECT_NE(scenario, nullptr);
}

}  // namespace

}  // namespace concordkv::test
