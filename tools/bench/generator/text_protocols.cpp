// HTTP/1.1, Redis and NATS, as far as the answers to the generator's own requests need them.
#include "protocol.hpp"

#include <cstdlib>
#include <strings.h>
#include <utility>

namespace holdfast::bench {
namespace {

constexpr std::string_view line_end = "\r\n";
constexpr auto nowhere = std::string::npos;

template <class... Parts>
void append(std::string& out, const Parts&... parts) {
  (out.append(parts), ...);
}

/// Where the value of a field begins in a head; `name` is "\r\nName:".
const char* field(std::string_view head, std::string_view name) {
  for (auto at = head.find(line_end); at != nowhere; at = head.find(line_end, at + 2))
    if (head.size() - at > name.size() && strncasecmp(&head[at], name.data(), name.size()) == 0)
      return &head[at + name.size()];
  return nullptr;
}

/// The end of the chunks that begin at `at`; beyond the text while they are not whole.
std::size_t end_of_chunks(const std::string& text, std::size_t at) {
  for (auto line = text.find(line_end, at); line != nowhere; line = text.find(line_end, at)) {
    const auto size = std::strtoul(&text[at], nullptr, 16);
    at = line + 2 + size + 2;
    if (size == 0)
      return at;
  }
  return nowhere;
}

class http final : public protocol {
public:
  http(std::string authorization, std::string query, bool keys = false)
      : fields_(" HTTP/1.1\r\nHost: bench\r\nAuthorization: " + std::move(authorization) + "\r\n"),
        query_(std::move(query)), keys_(keys) {}

  void ask(const request& one, std::string& out) override {
    client_ = one.client;
    if (keys_ && one.what == operation::get)
      return append(out, "GET /api/v3/kv/", one.key, fields_, line_end);
    if (keys_)
      return append(out, "PUT /api/v3/kv/", one.key, fields_,
                    "Content-Length: ", std::to_string(one.value.size()), "\r\n\r\n", one.value);
    if (one.what == operation::get) {
      if (query_.empty())
        return append(out, "GET /api/v3/profiles/", one.key, fields_, line_end);
      auto query = query_;
      if (const auto at = query.find("{}"); at != nowhere)
        query.replace(at, 2, one.key);
      return append(out, "GET /api/v3/profiles?", query, fields_, line_end);
    }
    body_.clear();
    append(body_, R"({"Name":")", one.key, R"(","Description":")", one.value, R"("})");
    if (one.what == operation::create)
      append(out, "POST /api/v3/profiles");
    else
      append(out, "PUT /api/v3/profiles/", one.key);
    append(out, fields_, "Content-Type: application/json\r\nContent-Length: ", std::to_string(body_.size()),
           "\r\n\r\n", body_);
  }

  void take(std::string& in, std::vector<answer>& answers, std::string&) override {
    const auto head_size = in.find("\r\n\r\n");
    if (head_size == nowhere)
      return;
    if (!in.starts_with("HTTP/1.1 "))
      throw std::runtime_error("no answer of HTTP/1.1: " + in.substr(0, 80));
    const std::string_view head(in.data(), head_size);
    auto end = head_size + 4;
    if (const char* length = field(head, "\r\nContent-Length:"))
      end += std::strtoul(length, nullptr, 10);
    else if (field(head, "\r\nTransfer-Encoding:") != nullptr)
      end = end_of_chunks(in, end);
    if (end > in.size())
      return;
    answers.push_back({client_, static_cast<int>(std::strtol(&in[9], nullptr, 10))});
    in.erase(0, end);
  }

private:
  std::string fields_, query_, body_;
  bool keys_;
  std::size_t client_ = 0;
};

class redis final : public protocol {
public:
  void ask(const request& one, std::string& out) override {
    client_ = one.client;
    append(out, "*3\r\n$3\r\nSET\r\n");
    for (const auto word : {one.key, one.value})
      append(out, "$", std::to_string(word.size()), line_end, word, line_end);
  }

  void take(std::string& in, std::vector<answer>& answers, std::string&) override {
    if (!in.ends_with(line_end))
      return;
    answers.push_back({client_, in == "+OK\r\n" ? 200 : 500});
    in.clear();
  }

private:
  std::size_t client_ = 0;
};

class nats final : public protocol {
public:
  explicit nats(std::string inbox) : inbox_(std::move(inbox)) {}

  void ask(const request& one, std::string& out) override {
    client_ = one.client;
    if (!std::exchange(greeted_, true))
      append(out, R"(CONNECT {"verbose":false})", "\r\nSUB ", inbox_, " 1\r\n");
    append(out, "PUB bench.", one.key, " ", inbox_, " ", std::to_string(one.value.size()), line_end,
           one.value, line_end);
  }

  void take(std::string& in, std::vector<answer>& answers, std::string& out) override {
    for (auto line = in.find(line_end); line != nowhere; line = in.find(line_end)) {
      auto end = line + 2;
      if (in.starts_with("MSG ")) { // the last word is the size of what follows
        const auto size = std::strtoul(&in[in.rfind(' ', line)], nullptr, 10);
        if (end + size + 2 > in.size())
          return;
        const bool stored = std::string_view(in).substr(end, size).find(R"("error")") == nowhere;
        answers.push_back({client_, stored ? 200 : 500});
        end += size + 2;
      } else if (in.starts_with("PING")) {
        out += "PONG\r\n";
      } else if (in.starts_with("-ERR")) {
        throw std::runtime_error(in.substr(0, line));
      }
      in.erase(0, end);
    }
  }

private:
  std::string inbox_;
  bool greeted_ = false;
  std::size_t client_ = 0;
};

} // namespace

std::unique_ptr<protocol> make_http(std::string authorization, std::string query) {
  return std::make_unique<http>(std::move(authorization), std::move(query));
}

std::unique_ptr<protocol> make_keys(std::string authorization) {
  return std::make_unique<http>(std::move(authorization), "", true);
}

std::unique_ptr<protocol> make_redis() {
  return std::make_unique<redis>();
}

std::unique_ptr<protocol> make_nats(std::string inbox) {
  return std::make_unique<nats>(std::move(inbox));
}

} // namespace holdfast::bench
