// Finds the handler of a request and runs it under one roof: authentication, rights, error shape, headers.
//
// Patterns are relative to /api/v3/ and made of segments: literal text, `{name}` for one segment, and
// `{name*}` for one or more segments ("a/b/c"), since keys hold slashes (contract §0.12). A greedy name in
// the middle takes as few segments as let the rest match. A first segment in braces matches any prefix and is
// tried last. Literal beats `{name}` beats `{name*}`; otherwise the order of add() decides. Paths outside
// /api/v3 (health, metrics, swagger) are patterns that begin with "/". First loop only, but for what is const;
// add() before the first request.
#pragma once

#include "actors/api/http/request_context.hpp"

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <variant>
#include <vector>

namespace holdfast::api {

/// Who may use a route. The router asks before the handler runs and before any of the body is read. Every
/// route names one; there is no default.
class admit {
public:
  enum class rule : std::uint8_t { anybody, every_account, own_view, right, part_of_right, superuser };

  /// No credential is asked for; the handler checks the caller by itself. Only for the routes in open_routes.
  static admit anybody() { return admit(rule::anybody); }
  /// Every user who has logged in. Only for the routes in account_routes.
  static admit every_account() { return admit(rule::every_account); }
  /// For lists: each user gets the objects that he may list, and an empty list without any right.
  static admit own_view() { return admit(rule::own_view); }
  /// A claim that holds scope and action for the object whose key is the path parameter `key` ("": for all).
  /// scope "" takes the path parameter `prefix`.
  static admit right(std::string scope, std::string action, std::string key = {}) {
    return admit(rule::right, std::move(scope), std::move(action), std::move(key));
  }
  /// The same for a part of that right, such as one field or one object. The handler learns the part from the
  /// body and checks the right to it.
  static admit part_of_right(std::string scope, std::string action, std::string key = {}) {
    return admit(rule::part_of_right, std::move(scope), std::move(action), std::move(key));
  }
  /// Only a superuser.
  static admit superuser() { return admit(rule::superuser); }

  [[nodiscard]] rule what() const { return what_; }
  [[nodiscard]] const std::string& scope() const { return scope_; }
  [[nodiscard]] const std::string& action() const { return action_; }
  [[nodiscard]] const std::string& key() const { return key_; }

private:
  explicit admit(rule what, std::string scope = {}, std::string action = {}, std::string key = {})
      : what_(what), scope_(std::move(scope)), action_(std::move(action)), key_(std::move(key)) {}

  rule what_;
  std::string scope_;
  std::string action_;
  std::string key_;
};

/// Answers with a response; may throw api_error.
using plain_handler = std::function<boost::asio::awaitable<net::http_response>(request_context&)>;
/// Answers through ctx.exchange itself (streams, websockets). An api_error thrown before anything was sent is
/// answered by the router.
struct raw_handler {
  std::function<boost::asio::awaitable<void>(request_context&)> run;
};

struct route {
  net::http_method method;
  std::string pattern;
  admit who;
  std::variant<plain_handler, raw_handler> run;
  /// Websocket routes may carry the credential in the query (contract §1.1).
  bool token_in_query = false;
  /// Its plain handler may run on the fast path (fast/fast_path.hpp): it uses the store, the clock and nothing else of the services,
  /// and writes by run_write().
  bool fast = false;
  /// Its response depends only on one view of the store, so a passive member can give it (forward/read_rounds.hpp).
  bool reads_store = false;
  const char* name = nullptr; ///< of its tasks; set by the router
};

/// Turns the Authorization header into an identity, or throws api_error (401, 403).
class authenticator {
public:
  virtual ~authenticator() = default;
  /// The fast way: the identity of a credential seen before and still good, else null. Never blocks, never
  /// throws.
  virtual identity_ptr cached(const net::http_head& head) = 0;
  virtual boost::asio::awaitable<identity_ptr> authenticate(const net::http_head& head,
                                                            bool token_in_query) = 0;
};

/// Finds the key under which the store holds what a client calls `asked`: by a key in any spelling, or by the
/// value of a unique index. The router asks before it judges a right, since rights name keys. `scope` and
/// `asked` outlive the call.
using key_finder = boost::asio::awaitable<std::string> (*)(services& shared, std::string_view scope,
                                                           std::string_view asked);

/// Logs what a handler threw that is no refusal, and returns the answer to it. Any thread.
[[nodiscard]] net::http_response log_handler_failure(const net::http_head& head,
                                                     const std::exception& failure);

class router {
public:
  /// `shared` and `auth` are borrowed and outlive the router.
  router(first_loop_services& shared, authenticator& auth, key_finder find_key);

  /// Throws std::invalid_argument on a malformed pattern (start-up only).
  void add(route entry);
  void add(net::http_method method, std::string pattern, admit who, plain_handler run);
  /// Adds a GET route with route::reads_store.
  void add_store_read(std::string pattern, admit who, std::variant<plain_handler, raw_handler> run);

  /// The net::http_handler of the listener. Answers exactly once. When a raw handler throws anything but
  /// api_error, the connection ends the answer.
  /// With `read`, it uses that view, and responds with a 503 that says "not done" where the active member might do better.
  boost::asio::awaitable<void> handle(std::shared_ptr<net::http_exchange> exchange, confirmed_read read = {});

  /// The outcome of looking a path up; exposed for tests and for the list of routes.
  struct match {
    const route* found = nullptr;
    bool path_known = false; ///< another method would have matched: 405 instead of 404
    path_params params;
  };
  /// `path` is decoded, absolute ("/api/v3/…"). HEAD falls back to GET.
  [[nodiscard]] match find(net::http_method method, std::string_view path) const;
  /// Sets the request's path and its parameters by its head, and looks its route up.
  [[nodiscard]] match find(request_context& ctx) const;
  /// Whether check_right() has anything to check.
  [[nodiscard]] static bool needs_right(const route& found, const request_context& ctx);
  /// Throws the refusal unless the asker has the right that the route names.
  boost::asio::awaitable<void> check_right(const admit& who, const request_context& ctx) const;
  [[nodiscard]] std::size_t size() const { return routes_.size(); }
  /// Every route, in the order of add(); docs/openapi.yaml is held against it.
  [[nodiscard]] std::vector<const route*> table() const;

private:
  struct segment {
    enum class kind : std::uint8_t { literal, one, greedy } what = kind::literal;
    std::string text;
  };
  struct compiled {
    route entry;
    std::vector<segment> segments;
  };
  static std::vector<segment> compile(std::string_view pattern);
  static bool matches(const std::vector<segment>& pattern, std::size_t at, std::string_view rest,
                      path_params& params);
  void look(const std::vector<const compiled*>& bucket, net::http_method method, std::string_view rest,
            match& out) const;
  boost::asio::awaitable<void> let_in(const route* found, request_context& ctx);
  static void trace(const net::http_head& head, request_context& ctx, std::string_view token);

  struct text_hash {
    using is_transparent = void;
    std::size_t operator()(std::string_view text) const { return std::hash<std::string_view>{}(text); }
  };

  first_loop_services& shared_;
  authenticator& auth_;
  key_finder find_key_;
  std::vector<std::unique_ptr<compiled>> routes_;
  /// By the first segment: "profiles", and "/health" for what stands outside /api/v3.
  std::unordered_map<std::string, std::vector<const compiled*>, text_hash, std::equal_to<>> by_first_;
  std::vector<const compiled*> any_first_;
};

} // namespace holdfast::api
