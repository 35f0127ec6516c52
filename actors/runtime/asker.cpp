#include "actors/runtime/asker.hpp"

#include "actors/runtime/clock.hpp"
#include "actors/runtime/counting_actor.hpp"
#include "actors/runtime/running_actor.hpp"
#include "actors/runtime/spare_nodes.hpp"

#include <caf/make_actor.hpp>
#include <caf/monitorable_actor.hpp>

#include <mutex>
#include <unordered_map>
#include <vector>

namespace holdfast::runtime {

namespace {

constexpr auto sweep_interval = std::chrono::milliseconds(50);

/// Gives a request the name of the actor that asks, and passes the response to the sink.
class reply_address final : public caf::monitorable_actor {
public:
  reply_address(caf::actor_config& cfg, label name, caf::weak_actor_ptr sink)
      : monitorable_actor(cfg), name_(name), sink_(std::move(sink)) {}

  [[nodiscard]] const char* name() const override { return name_; }

  void enqueue(caf::mailbox_element_ptr element, caf::execution_unit* unit) override {
    if (const auto sink = sink_.lock())
      sink->enqueue(std::move(element), unit);
  }

private:
  const label name_;
  const caf::weak_actor_ptr sink_;
};

} // namespace

// An actor without a mailbox: replies are handed over on the thread that sends them.
class asker::sink final : public caf::monitorable_actor {
public:
  sink(caf::actor_config& cfg, boost::asio::io_context& io) : monitorable_actor(cfg), io_(io), timer_(io) {}

  void begin(std::unique_ptr<detail::open_ask> ask, const caf::strong_actor_ptr& to,
             std::chrono::milliseconds timeout, caf::message content, label sender) {
    if (!to)
      return ask->complete(ask_status::dead, {}, "no such actor");
    std::uint64_t id = 0;
    bool wake_sweeper = false;
    caf::strong_actor_ptr from;
    {
      const std::lock_guard lock(mutex_);
      if (!closed_) {
        id = ++last_id_;
        from = address_of(sender);
        if (ask->slot.is_connected())
          ask->slot.assign([this, id](boost::asio::cancellation_type) {
            if (const auto open = take(id))
              open->complete(ask_status::cancelled, {}, {});
          });
        spare_.put(open_, id, entry{std::move(ask), clock::now() + timeout});
        wake_sweeper = !std::exchange(sweeping_, true);
      }
    }
    if (id == 0)
      return ask->complete(ask_status::timed_out, {}, "the node is shutting down");
    if (wake_sweeper)
      boost::asio::post(io_, [this, keep = caf::strong_actor_ptr{ctrl()}] { arm(); });
    note_wait("a response", true, label_of(to), id);
    to->enqueue(std::move(from), caf::make_message_id(id), std::move(content), nullptr);
  }

  void enqueue(caf::mailbox_element_ptr element, caf::execution_unit*) override {
    auto ask = take(element->mid.request_id().integer_value());
    if (!ask)
      return; // late: its deadline has passed
    auto content = element->move_content_to_message();
    if (!content.match_elements<caf::error>())
      return ask->complete(ask_status::answered, std::move(content), {});
    const auto& error = content.get_as<caf::error>(0);
    const bool dead = error == caf::sec::request_receiver_down;
    ask->complete(dead ? ask_status::dead : ask_status::refused, {}, home_system().render(error));
  }

  void close() {
    std::unordered_map<std::uint64_t, entry> left;
    {
      const std::lock_guard lock(mutex_);
      closed_ = true;
      left.swap(open_);
    }
    timer_.cancel();
    for (auto& [id, open] : left)
      open.ask->complete(ask_status::timed_out, {}, "the node is shutting down");
  }

private:
  struct entry {
    std::unique_ptr<detail::open_ask> ask;
    clock::time_point deadline;
  };

  /// The caller holds the lock.
  const caf::strong_actor_ptr& address_of(label sender) {
    for (const auto& [name, address] : addresses_)
      if (name == sender)
        return address;
    auto& system = home_system();
    caf::actor_config cfg{system.dummy_execution_unit()};
    auto made = caf::make_actor<reply_address, caf::strong_actor_ptr>(system.next_actor_id(), system.node(), &system, cfg,
                                                                      sender, caf::weak_actor_ptr{ctrl()});
    return addresses_.emplace_back(sender, std::move(made)).second;
  }

  std::unique_ptr<detail::open_ask> take(std::uint64_t id) {
    const std::lock_guard lock(mutex_);
    const auto found = open_.find(id);
    if (found == open_.end())
      return nullptr;
    return spare_.take(open_, found).ask;
  }

  void arm() {
    timer_.expires_after(sweep_interval);
    timer_.async_wait([this, keep = caf::strong_actor_ptr{ctrl()}](const boost::system::error_code& failed) {
      if (!failed)
        sweep();
    });
  }

  // The timer runs only while something is open, so an idle process stays asleep.
  void sweep() {
    std::vector<std::unique_ptr<detail::open_ask>> late;
    bool more = false;
    {
      const std::lock_guard lock(mutex_);
      const auto now = clock::now();
      for (auto it = open_.begin(); it != open_.end();) {
        if (it->second.deadline > now) {
          ++it;
          continue;
        }
        late.push_back(std::move(it->second.ask));
        it = open_.erase(it);
      }
      more = sweeping_ = !open_.empty();
    }
    for (auto& ask : late)
      ask->complete(ask_status::timed_out, {}, "no response in time");
    if (more)
      arm();
  }

  boost::asio::io_context& io_;
  runtime::timer timer_;
  std::mutex mutex_;
  std::unordered_map<std::uint64_t, entry> open_;
  spare_nodes<decltype(open_)> spare_;
  std::vector<std::pair<label, caf::strong_actor_ptr>> addresses_;
  std::uint64_t last_id_ = 0;
  bool sweeping_ = false;
  bool closed_ = false;
};

asker::asker(caf::actor_system& system, boost::asio::io_context& io) {
  caf::actor_config cfg{system.dummy_execution_unit()};
  sink_ptr_ =
      caf::make_actor<sink, caf::strong_actor_ptr>(system.next_actor_id(), system.node(), &system, cfg, io);
  sink_ = static_cast<sink*>(sink_ptr_->get());
}

asker::~asker() {
  close();
}

void asker::begin(std::unique_ptr<detail::open_ask> ask, caf::strong_actor_ptr to,
                  std::chrono::milliseconds timeout, caf::message content, label sender) {
  const auto* running = this_thread_actors.current();
  sink_->begin(std::move(ask), to, timeout, std::move(content), running != nullptr ? running->name_label() : sender);
}

void asker::close() {
  sink_->close();
}

} // namespace holdfast::runtime
