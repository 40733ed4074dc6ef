#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "concordkv/error.hpp"
#include "concordkv/options.hpp"

namespace concordkv::detail {

/// The contents of the files of `Tls`.
struct TlsFiles {
  std::string authorities = {};
  std::string certificate = {};
  std::string key = {};
  std::string server_name = {};

  bool operator==(const TlsFiles&) const = default;
};

/// Follows the files of `Tls`. While changed files are unusable, it keeps the previous ones. Thread safe.
class TlsSource {
 public:
  /// Fails if the files are unusable.
  [[nodiscard]] static Result<std::shared_ptr<TlsSource>> open(const Tls& paths);

  TlsSource(Tls paths, TlsFiles files)
      : paths_(std::move(paths)), files_(std::make_shared<const TlsFiles>(std::move(files))) {}

  /// Reads the files again. It returns the same pointer as long as they have no usable change.
  [[nodiscard]] std::shared_ptr<const TlsFiles> current();

 private:
  Tls paths_;
  std::mutex mutex_;
  std::shared_ptr<const TlsFiles> files_;
};

}  // namespace concordkv::detail
