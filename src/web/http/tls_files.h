#pragma once

#include <atomic>
#include <boost/asio/ssl/context.hpp>
#include <chrono>
#include <ctime>
#include <filesystem>
#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "base/result.h"

namespace muster::web {

// What a website proves with that it is the one of its name: a certificate, with those between it
// and its authority behind it, and its key, as files. Whoever renews them (a certificate is good
// for some months) puts new ones in their place, and nothing has to be started again.
class TlsFiles {
 public:
  using Context = boost::asio::ssl::context;
  static constexpr std::chrono::seconds kLookedAtEvery{30};

  // kNotFound, kInvalidArgument: a file is not there, or not what it should be; or the two do not
  // belong together. `on_news` is told of new ones that cannot be used; the old ones are,
  // meanwhile.
  static Result<std::unique_ptr<TlsFiles>> open(std::string certificate, std::string key,
                                                std::function<void(const std::string&)> on_news);

  // For a connection that begins now: TLS 1.2 and above. Thread-safe, like the methods below.
  using Time = std::chrono::steady_clock::time_point;
  std::shared_ptr<Context> context(Time now = std::chrono::steady_clock::now());
  // Loads renewed files, as context() does. It warns once a day during the certificate's last 14
  // days, or the last sixth of its life if that is shorter, and afterwards.
  void check(Time now, int64_t unix_seconds = std::time(nullptr));
  [[nodiscard]] bool has_expired() const { return has_expired_; }

 private:
  using Times = std::pair<std::filesystem::file_time_type, std::filesystem::file_time_type>;
  TlsFiles(std::string certificate, std::string key, std::function<void(const std::string&)> news)
      : certificate_(std::move(certificate)), key_(std::move(key)), on_news_(std::move(news)) {}
  [[nodiscard]] Result<std::shared_ptr<Context>> read() const;
  [[nodiscard]] Times times() const;

  const std::string certificate_, key_;
  const std::function<void(const std::string&)> on_news_;
  std::atomic<bool> has_expired_ = false;
  std::mutex mutex_;       // Guards the members below.
  int64_t warned_at_ = 0;  // Unix time.
  std::shared_ptr<Context> context_;
  Times read_at_;  // When the files were written that were read last.
  Time looked_at_;
};

}  // namespace muster::web
