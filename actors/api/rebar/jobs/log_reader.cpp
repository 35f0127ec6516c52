#include "actors/api/rebar/jobs/log_reader.hpp"

#include "actors/protocol/outcome_status.hpp"
#include "objects/error_body.hpp"
#include "util/log_line.hpp"

#include <algorithm>
#include <utility>

namespace holdfast::api {
namespace {

constexpr std::size_t most_of_part = std::size_t{256} << 10;

[[noreturn]] void refuse_part(const std::string& job, const msg::file_refusal& why) {
  throw api_error({"jobs",
                   job,
                   "GET",
                   {"A part of the job's log cannot be read now: " + why.text},
                   protocol::to_status(why.status)});
}

} // namespace

log_reader::log_reader(file_client& files, std::string job, std::string heading, std::vector<log_extent> parts,
                       std::string rest)
    : files_(files), job_(std::move(job)), heading_(std::move(heading)), parts_(std::move(parts)),
      rest_(std::move(rest)) {}

std::uint64_t log_reader::size() const {
  std::uint64_t all = heading_.size() + rest_.size();
  for (auto part = part_; part < parts_.size(); ++part)
    all += parts_[part].size;
  return all - at_;
}

void log_reader::skip(std::uint64_t bytes) {
  const auto take = [&bytes](std::uint64_t available) {
    const auto taken = std::min(bytes, available);
    bytes -= taken;
    return taken;
  };
  heading_.erase(0, take(heading_.size()));
  for (; part_ < parts_.size() && bytes >= parts_[part_].size; ++part_)
    bytes -= parts_[part_].size;
  if (part_ < parts_.size())
    at_ = bytes;
  else
    rest_.erase(0, take(rest_.size()));
}

boost::asio::awaitable<std::string> log_reader::next() {
  std::string bytes;
  try {
    bytes = co_await next_of_parts();
  } catch (const api_error& failed) {
    if (started_) { // some of it was sent: the client must see that this is not the whole
      msg::log_line("job_log_cut").with("job", job_).with("reason", failed.what()).warn();
      co_return std::string();
    }
    throw;
  }
  started_ = true;
  if (bytes.empty())
    bytes = std::exchange(rest_, {});
  if (!heading_.empty())
    bytes.insert(0, std::exchange(heading_, {}));
  co_return bytes;
}

boost::asio::awaitable<std::string> log_reader::next_of_parts() {
  for (; part_ < parts_.size(); ++part_, at_ = 0, open_ = nullptr) {
    const auto& part = parts_[part_];
    if (at_ == part.size)
      continue;
    if (!open_) {
      auto opened = co_await files_.open(part.file, false);
      if (opened.why)
        refuse_part(job_, opened.why);
      open_ = std::move(opened.from);
    }
    const auto most = static_cast<std::size_t>(std::min<std::uint64_t>(most_of_part, part.size - at_));
    auto piece = co_await read_piece(*open_, part.offset + at_, most);
    if (!piece.why && piece.bytes.empty())
      piece.why = {msg::outcome::failed, "it is truncated"};
    if (piece.why)
      refuse_part(job_, piece.why);
    at_ += piece.bytes.size();
    co_return std::move(piece.bytes);
  }
  co_return std::string();
}

} // namespace holdfast::api
