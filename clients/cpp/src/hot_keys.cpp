#include "hot_keys.hpp"

#include <algorithm>

namespace concordkv::detail {

void HotKeys::trim() {
  while (!by_age_.empty()) {
    const auto oldest = keys_.find(by_age_.front());
    if (keys_.size() <= max_keys && now_() - oldest->second.conflict < retention) {
      return;
    }
    oldest->second.group->keys--;
    keys_.erase(oldest);
    by_age_.pop_front();
  }
}

std::shared_ptr<HotKeys::Group> HotKeys::remember(const std::vector<Key>& keys, bool complete) {
  trim();
  const auto known = std::ranges::find_if(keys, [this](const Key& key) { return keys_.contains(key); });
  if (keys.empty() || (known == keys.end() && !complete)) {
    return nullptr;
  }
  auto group = known == keys.end() ? std::make_shared<Group>() : keys_.at(*known).group;
  for (const auto& key : keys) {
    if (!keys_.contains(key) && group->keys < max_group_keys) {
      group->keys++;
      keys_.emplace(key, Entry{group, by_age_.insert(by_age_.end(), key)});
    }
    if (const auto found = keys_.find(key); found != keys_.end()) {
      found->second.conflict = now_();
      found->second.misguessed = false;
      by_age_.splice(by_age_.end(), by_age_, found->second.place);
    }
  }
  trim();
  return group;
}

Turn::~Turn() {
  if (!held_) {
    return;
  }
  const std::scoped_lock lock(table_.mutex_);
  if (auto* entry = guess_ ? in_held_group(*guess_) : nullptr) {
    entry->misguessed = true;
  }
  held_->queue.pop_front();
  for (auto* waiter : held_->queue) {
    if (guess_ && waiter->guess_ == guess_) {
      waiter->held_.reset();
      waiter->granted_.notify_one();
    }
  }
  std::erase_if(held_->queue, [](const Turn* waiter) { return !waiter->held_; });
  if (!held_->queue.empty()) {
    held_->held_since = table_.now_();
    held_->queue.front()->granted_.notify_one();
  }
}

bool Turn::after_conflict(const std::vector<HotKeys::Key>& keys, bool complete) {
  std::unique_lock lock(table_.mutex_);
  const auto group = table_.remember(keys, complete);
  return group && !held_ && acquire(lock, group);
}

bool Turn::before_read(const std::string& keyspace, const KeyRange& range) {
  if (held_ || passed_) {
    return false;
  }
  std::unique_lock lock(table_.mutex_);
  table_.trim();
  const auto& keys = table_.keys_;
  for (auto each = keys.lower_bound({keyspace, range.key()});
       each != keys.end() && each->first.first == keyspace && range.contains(each->first.second); ++each) {
    if (!each->second.misguessed) {
      guess_ = each->first;
      const auto group = each->second.group;  // the entry can expire during the wait
      passed_ = !acquire(lock, group);
      break;
    }
  }
  return held_ != nullptr;
}

void Turn::wrote(const std::string& keyspace, std::string_view key) {
  if (guess_) {
    const std::scoped_lock lock(table_.mutex_);
    if (in_held_group({keyspace, std::string(key)}) != nullptr) {
      guess_.reset();
    }
  }
}

bool Turn::acquire(std::unique_lock<std::mutex>& lock, const std::shared_ptr<HotKeys::Group>& group) {
  if (group->queue.empty()) {
    group->held_since = table_.now_();
  }
  held_ = group;
  thread_ = std::this_thread::get_id();
  group->queue.push_back(this);
  const auto short_hold = table_.max_hold_ / 10;
  while (held_ && group->queue.front() != this) {
    const Turn& holder = *group->queue.front();
    const auto hold = guess_ && holder.guess_ ? short_hold : table_.max_hold_;
    const auto left = std::min(deadline_, group->held_since + hold) - table_.now_();
    if (left <= Clock::duration::zero() || holder.thread_ == thread_) {
      std::erase(group->queue, this);
      held_.reset();
    } else {
      granted_.wait_for(lock, std::min(left, short_hold));  // the next holder can have the shorter limit
    }
  }
  if (!held_) {
    guess_.reset();
  }
  return held_ != nullptr;
}

HotKeys::Entry* Turn::in_held_group(const HotKeys::Key& key) {
  const auto found = table_.keys_.find(key);
  return found != table_.keys_.end() && found->second.group == held_ ? &found->second : nullptr;
}

}  // namespace concordkv::detail
