// The routes of files over the store in memory and a room of files in memory. This node is alone.
#pragma once

#include "actors/api/forward/inner_exchange.hpp"
#include "actors/serving/file_client.hpp"
#include "crypto/digest.hpp"
#include "net/http/http_target.hpp"
#include "tests/unit/api/forward_world.hpp"

namespace holdfast::api::files_test {

using namespace holdfast::api::test;
using forward_test::piecewise_exchange;

inline msg::blob blob_of(std::string_view content) {
  return {{net::sha256(content)}, content.size()};
}

/// Keeps content by its digest, and uploads as far as they came.
class memory_files final : public file_client {
public:
  struct part {
    msg::upload_wish wish;
    std::string bytes;
  };
  std::map<std::string, std::string> blobs;
  std::map<std::string, part> parts;
  std::vector<std::string> controls;
  std::string not_held; ///< what it answers when it is asked whether a majority holds content
  std::vector<msg::unpacked_file> in_archives;
  msg::file_refusal refusal; ///< of whatever is received next
  std::uint64_t drawn_at = 0;

  std::string put(const std::string& content) {
    const auto id = to_string(blob_of(content).id);
    blobs[id] = content;
    return id;
  }

  asio::awaitable<msg::landing_result> receive(msg::upload_wish wish) override {
    auto& one = parts[wish.id];
    msg::landing_result out;
    out.offset = one.bytes.size();
    if (refusal)
      out.why = refusal;
    else if (wish.offset != one.bytes.size())
      out.why = {msg::outcome::conflict, "the upload is elsewhere"};
    else
      out.to = std::make_shared<into_memory>(*this, wish.id);
    one.wish = std::move(wish);
    co_return out;
  }
  asio::awaitable<msg::upload_state> upload(std::string id) override {
    msg::upload_state out;
    const auto found = parts.find(id);
    if (found == parts.end()) {
      out.why = {msg::outcome::not_found, "Not Found"};
      co_return out;
    }
    out.wish = found->second.wish;
    out.offset = found->second.bytes.size();
    co_return out;
  }
  asio::awaitable<msg::source_result> open_upload(std::string) override { co_return msg::source_result{}; }
  asio::awaitable<msg::file_refusal> abandon(std::string id) override {
    parts.erase(id);
    co_return msg::file_refusal{};
  }
  asio::awaitable<msg::source_result> open(msg::blob what, bool) override {
    msg::source_result out;
    const auto found = blobs.find(to_string(what.id));
    if (found == blobs.end())
      out.why = {msg::outcome::not_found, "no member has it"};
    else
      out.from = std::make_shared<from_memory>(found->second);
    co_return out;
  }
  asio::awaitable<msg::unpacked_ptr> unpack(msg::unpack_wish) override {
    auto out = std::make_shared<msg::unpacked>();
    out->files = in_archives;
    co_return out;
  }
  asio::awaitable<bool> drawn(std::uint64_t index) override {
    drawn_at = index;
    co_return true;
  }
  asio::awaitable<msg::files_status_ptr> status() override { co_return told; }
  msg::files_status_ptr told;
  asio::awaitable<msg::file_refusal> control(msg::file_operation verb, std::string path) override {
    controls.push_back(std::string(std::array{"verify", "adopt", "look", "reload", "held"}.at(
                           static_cast<std::size_t>(verb))) +
                       ' ' + path);
    const bool refused = verb == msg::file_operation::held && !not_held.empty();
    co_return msg::file_refusal{refused ? msg::outcome::conflict : msg::outcome::done, not_held};
  }

private:
  class into_memory final : public msg::landing {
  public:
    into_memory(memory_files& files, std::string id) : files_(files), id_(std::move(id)) {}
    void write(std::string piece, refusal_handler done) override {
      files_.parts[id_].bytes += piece;
      done({});
    }
    void pause(refusal_handler done) override { done({}); }
    void finish(std::function<void(msg::landed)> done) override {
      const auto content = files_.parts[id_].bytes;
      files_.put(content);
      done({{}, blob_of(content), {"raft-me"}});
    }

  private:
    memory_files& files_;
    std::string id_;
  };
  class from_memory final : public msg::source {
  public:
    explicit from_memory(std::string bytes) : bytes_(std::move(bytes)) {}
    void read(std::uint64_t at, std::size_t most, std::function<void(msg::file_piece)> done) override {
      done({{}, bytes_.substr(at, most)});
    }

  private:
    std::string bytes_;
  };
};

struct with_files {
  memory_files files;
};

struct files_world : with_files, world {
  files_world() : world(&files) {
    shared.active = [this](const net::http_head& whom, inner_request request) {
      return answer_own(whom, std::move(request));
    };
  }

  net::http_response ask(std::string_view method, std::string target, std::string body = {},
                         headers extra = {}) {
    auto exchange = std::make_shared<piecewise_exchange>(loop);
    auto& head = exchange->request;
    head.method_name = method;
    head.method = method == "GET"      ? net::http_method::get
                  : method == "HEAD"   ? net::http_method::head
                  : method == "PATCH"  ? net::http_method::patch
                  : method == "DELETE" ? net::http_method::del
                                       : net::http_method::post;
    head.target = "/api/v3/" + std::move(target);
    REQUIRE(net::decode_target(head.target, head).empty());
    head.headers = std::move(extra);
    head.content_length = body.size();
    exchange->body = std::move(body);
    asio::co_spawn(loop, routes.handle(exchange), asio::detached);
    run();
    REQUIRE(exchange->answer);
    return *exchange->answer;
  }

private:
  asio::awaitable<net::http_response> answer_own(const net::http_head& whom, inner_request request) {
    const auto inner = std::make_shared<inner_exchange>(loop.get_executor(), whom, std::move(request), "me");
    co_await routes.handle(inner);
    co_return inner->take_answer();
  }
};

} // namespace holdfast::api::files_test
