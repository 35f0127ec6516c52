#include "actors/standby/roles/known_nodes.hpp"

#include "actors/runtime/clock.hpp"
#include "actors/runtime/tasks.hpp"
#include "crypto/random.hpp"
#include "util/ip_text.hpp"
#include "util/json_fields.hpp"

#include <boost/asio/use_awaitable.hpp>

#include <algorithm>
#include <utility>

namespace holdfast::standby {

namespace {

using boost::asio::awaitable;
using namespace std::chrono_literals;

constexpr auto epoch_answer_limit = 900ms;
constexpr auto answers_count_for = 2500ms;
constexpr std::size_t largest_epoch_answer = 4096;
constexpr std::uint16_t usual_api_port = 8092;

/// Whoever answers signs; which certificate it shows does not matter.
net::http_client_options question_options() {
  net::http_client_options out;
  out.connect_time = epoch_answer_limit;
  return out;
}

} // namespace

known_nodes::known_nodes(boost::asio::any_io_executor executor, std::function<void()> on_news)
    : executor_(std::move(executor)), on_news_(std::move(on_news)) {}

void known_nodes::set(std::map<std::string, msg::standby_record> nodes) {
  std::erase_if(nodes_, [&](const auto& one) { return !nodes.contains(one.first); });
  for (auto& [node, record] : nodes)
    nodes_[node].record = std::move(record);
}

void known_nodes::claim(epoch_claim own, const net::private_key& key) {
  if (own.node != own_.node || own.now != own_.now || own.api_url != own_.api_url)
    own_ = sign_claim(std::move(own), key);
}

void known_nodes::take(const epoch_claim& asker) {
  const auto found = nodes_.find(asker.node);
  if (found == nodes_.end())
    return;
  auto& one = found->second;
  const bool silent = runtime::clock::now() - one.answered > answers_count_for;
  const bool moved = silent && !net::same_address(asker.api_url, url_of(asker.node));
  if ((asker.now <= claimed_ && !moved) || !is_signed(asker, one.record.public_key))
    return;
  claimed_ = std::max(claimed_, asker.now);
  if (moved)
    one.moved_to = asker.api_url;
}

msg::epoch known_nodes::newest() const {
  auto out = claimed_;
  for (const auto& one : heard())
    out = std::max(out, one.now);
  return out;
}

void known_nodes::ask(std::chrono::milliseconds pause) {
  const auto now = runtime::clock::now();
  for (const auto& [node, one] : nodes_) {
    if (now - one.asked >= pause)
      begin_question(node);
  }
}

awaitable<bool> known_nodes::ask_all(std::chrono::milliseconds limit) {
  const auto self = shared_from_this();
  const auto begun = runtime::clock::now();
  runtime::timer pause(executor_);
  while (!closed_) {
    for (const auto& [node, one] : nodes_) {
      if (one.asked < begun) // also after a question that was under way: its answer may be older than now
        begin_question(node);
    }
    const bool all =
        std::ranges::all_of(nodes_, [&](const auto& one) { return one.second.answered >= begun; });
    const bool none_left = std::ranges::none_of(nodes_, [](const auto& one) { return one.second.asking; });
    if (all || none_left || runtime::clock::now() >= begun + limit)
      co_return all;
    pause.expires_after(5ms);
    co_await pause.async_wait(boost::asio::use_awaitable);
  }
  co_return false;
}

std::vector<heard_epoch> known_nodes::heard(instant since) const {
  std::vector<heard_epoch> out;
  const auto oldest = std::max(since, runtime::clock::now() - answers_count_for);
  for (const auto& [node, one] : nodes_) {
    if (one.answered >= oldest && one.answered != instant{})
      out.push_back(one.said);
  }
  return out;
}

std::string known_nodes::silent() const {
  std::string out;
  const auto oldest = runtime::clock::now() - answers_count_for;
  for (const auto& [node, one] : nodes_) {
    const bool heard = one.answered != instant{} && one.answered >= oldest;
    if (!heard && one.record.purpose != msg::stream_purpose::observer)
      out += (out.empty() ? "" : ", ") + node + " (" + one.record.name + ", " + one.record.api_url + ")";
  }
  return out;
}

std::vector<msg::pair_node> known_nodes::list(instant since) const {
  const auto lately = heard(since);
  std::vector<msg::pair_node> out;
  for (const auto& [node, one] : nodes_) {
    const bool reachable = std::ranges::count(lately, node, &heard_epoch::node) != 0;
    out.push_back({node, one.record.name, url_of(node), one.said.fingerprint,
                   one.record.purpose == msg::stream_purpose::observer, reachable,
                   reachable && one.said.role == msg::standby_role::active});
  }
  return out;
}

void known_nodes::add_missing(std::vector<msg::stream_row>& rows) const {
  for (const auto& [node, one] : nodes_) {
    if (std::ranges::find(rows, node, &msg::stream_row::node) != rows.end())
      continue;
    msg::stream_row row;
    row.node = node;
    row.name = one.record.name;
    row.address = one.record.api_url;
    row.purpose = one.record.purpose;
    rows.push_back(std::move(row));
  }
}

std::string known_nodes::url_of(const std::string& node) const {
  const auto found = nodes_.find(node);
  if (found == nodes_.end())
    return {};
  return found->second.moved_to.empty() ? found->second.record.api_url : found->second.moved_to;
}

void known_nodes::begin_question(const std::string& node) {
  auto& one = nodes_.at(node);
  if (closed_ || std::exchange(one.asking, true))
    return;
  one.asked = runtime::clock::now();
  if (!client_)
    client_.emplace(executor_, question_options());
  auto where = one.record;
  where.api_url = url_of(node);
  auto work = question(node, std::move(where));
  runtime::spawn(executor_, std::move(work),
                 [self = shared_from_this(), node, url = url_of(node)](const std::exception_ptr&) {
                   const auto found = self->nodes_.find(node);
                   if (found == self->nodes_.end())
                     return;
                   found->second.asking = false;
                   if (found->second.answered < found->second.asked && url == found->second.moved_to)
                     found->second.moved_to.clear(); // an old claim, perhaps
                 },
                 {"known_nodes.probe"});
}

awaitable<void> known_nodes::question(std::string node, msg::standby_record record) {
  std::string why;
  const auto url = net::parse_url(record.api_url, usual_api_port, why);
  if (!url)
    co_return;
  const auto nonce = net::random_hex(16);
  net::client_request request;
  request.method = "POST";
  request.target = "/api/v3/system/standby/fence";
  request.headers.emplace_back("Content-Type", "application/json");
  request.body = json::encode(epoch_question{nonce, own_});
  const auto where = *url;
  const auto answer = co_await client_->send(where, request, epoch_answer_limit, largest_epoch_answer);
  if (answer.failure || answer.status != 200)
    co_return;
  auto said = read_answer(answer.body, nonce, node, record.public_key);
  const auto found = nodes_.find(node);
  if (!said || found == nodes_.end())
    co_return;
  const auto before = std::exchange(found->second.said, *said);
  found->second.answered = found->second.asked;
  if (on_news_ && !closed_ && (before.role != said->role || before.now != said->now))
    on_news_();
}

} // namespace holdfast::standby
