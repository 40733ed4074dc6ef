#include "key_slots.hpp"

#include <algorithm>
#include <chrono>
#include <random>
#include <utility>

namespace concordkv::detail {

std::string KeySlot::random_id() {
  std::random_device random;
  std::string bytes(16, '\0');
  std::ranges::generate(bytes, [&random] { return static_cast<char>(random()); });
  return bytes;
}

std::int64_t KeySlot::epoch_micros() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::microseconds>(now).count();
}

std::string KeySlot::key() const {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string text(generated_prefix);
  for (const char each : id) {
    const auto byte = static_cast<unsigned char>(each);
    text += {digits[byte / digits.size()], digits[byte % digits.size()]};
  }
  return text + "." + std::to_string(sequence);
}

KeySlot KeySlots::acquire() {
  const std::scoped_lock lock(mutex_);
  if (const auto process = getpid(); std::exchange(process_, process) != process) {
    free_.clear();  // the parent of a fork still uses them
  }
  if (free_.empty()) {
    return {};
  }
  auto slot = std::move(free_.back());
  free_.pop_back();
  slot.sequence = std::max(slot.sequence + 1, KeySlot::epoch_micros());
  return slot;
}

void KeySlots::release(KeySlot slot) {
  constexpr std::size_t max_free_slots = 1024;
  const std::scoped_lock lock(mutex_);
  if (free_.size() < max_free_slots) {
    free_.push_back(std::move(slot));
  }
}

}  // namespace concordkv::detail
