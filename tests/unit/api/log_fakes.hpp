// Files that the API keeps and reads, in memory: as much of the room of files as logs of jobs need.
#pragma once

#include "actors/serving/file_client.hpp"
#include "crypto/digest.hpp"

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

namespace holdfast::api::test {

class kept_files final : public file_client {
public:
  template <class T>
  using awaitable = boost::asio::awaitable<T>;

  std::map<msg::blob_id, std::string> content;

  msg::blob keep(const std::string& text) {
    const msg::blob out{{net::sha256(text)}, text.size()};
    content[out.id] = text;
    return out;
  }
  awaitable<msg::source_result> open(msg::blob what, bool) override {
    msg::source_result out;
    if (const auto found = content.find(what.id); found != content.end())
      out.from = std::make_shared<text_source>(found->second);
    else
      out.why = {msg::outcome::unavailable, "nobody has it"};
    co_return out;
  }
  awaitable<msg::landing_result> receive(msg::upload_wish) override {
    co_return msg::landing_result{{}, std::make_shared<text_landing>(*this), 0};
  }

  awaitable<msg::upload_state> upload(std::string) override { co_return msg::upload_state{}; }
  awaitable<msg::source_result> open_upload(std::string) override { co_return msg::source_result{}; }
  awaitable<msg::file_refusal> abandon(std::string) override { co_return msg::file_refusal{}; }
  awaitable<msg::unpacked_ptr> unpack(msg::unpack_wish) override { co_return nullptr; }
  awaitable<bool> drawn(std::uint64_t) override { co_return true; }
  awaitable<msg::files_status_ptr> status() override { co_return nullptr; }
  awaitable<msg::file_refusal> control(msg::file_operation, std::string) override { co_return msg::file_refusal(); }

private:
  struct text_source final : msg::source {
    explicit text_source(std::string all) : text(std::move(all)) {}
    void read(std::uint64_t at, std::size_t most, std::function<void(msg::file_piece)> done) override {
      done({{}, at < text.size() ? text.substr(at, most) : std::string()});
    }
    std::string text;
  };
  struct text_landing final : msg::landing {
    explicit text_landing(kept_files& files) : into(files) {}
    void write(std::string piece, refusal_handler done) override {
      text += piece;
      done({});
    }
    void pause(refusal_handler done) override { done({}); }
    void finish(std::function<void(msg::landed)> done) override { done({{}, into.keep(text), {"me"}}); }
    kept_files& into;
    std::string text;
  };
};

} // namespace holdfast::api::test
