#include "tools/console/write_path.hpp"

#include <algorithm>
#include <array>
#include <tuple>

namespace holdfast::cli::console {

namespace {

using step_list = std::vector<write_step>;

/// No step waits for one that stands later here.
constexpr std::array<std::string_view, 12> step_order{"request read", "sent on",   "received", "planned",
                                                      "proposed",     "sent",      "synced",   "told",
                                                      "heard",        "committed", "applied",  "answered"};

class cause_finder {
public:
  explicit cause_finder(const step_list& steps) : steps_{steps} {
    for (const auto& one : steps) {
      leader_ = one.step == "proposed" ? one.node : leader_;
      forwarder_ = one.step == "sent on" ? one.node : forwarder_;
    }
  }

  std::optional<std::size_t> cause_of(const write_step& one) const {
    const bool leads = one.node == leader_;
    std::optional<std::size_t> found;
    if (one.step == "request read" || (one.step == "received" && leads))
      found = leads ? either(one.step == "received" ? find(leader_, "request read") : std::nullopt,
                             find(forwarder_, "sent on"))
                    : std::nullopt;
    else if (one.step == "received")
      found = find(leader_, "sent", one.node);
    else if (one.step == "sent" || (one.step == "synced" && leads))
      found = find(leader_, "proposed");
    else if (one.step == "heard")
      found = either(find(one.peer, "told"), find(leader_, "sent", one.peer));
    else if (one.step == "committed" && leads)
      found = last_vote_before(one);
    else if (one.step == "answered" && !leads)
      found = find(leader_, "answered");
    return either(found, before_on_member(one));
  }

  /// The answer that the client got.
  std::optional<std::size_t> end() const {
    return either(find(forwarder_, "answered"), either(find(leader_, "answered"), find(leader_, "applied")));
  }

private:
  static std::optional<std::size_t> either(std::optional<std::size_t> first,
                                           std::optional<std::size_t> second) {
    return first ? first : second;
  }

  static auto rank(const write_step& one) {
    return std::find(step_order.begin(), step_order.end(), one.step);
  }

  template <class Fits>
  std::optional<std::size_t> last(const Fits& fits) const {
    const auto found = std::find_if(steps_.rbegin(), steps_.rend(), fits);
    return found == steps_.rend() ? std::nullopt
                                  : std::optional{static_cast<std::size_t>(steps_.rend() - found - 1)};
  }

  std::optional<std::size_t> find(const std::string& node, std::string_view step,
                                  const std::string& peer = "") const {
    return last([&](const write_step& one) {
      return one.node == node && one.step == step && (peer.empty() || one.peer == peer);
    });
  }

  std::optional<std::size_t> last_vote_before(const write_step& commit) const {
    return last([&commit](const write_step& one) {
      return one.node == commit.node && (one.step == "heard" || one.step == "synced") &&
             one.at_us <= commit.at_us;
    });
  }

  std::optional<std::size_t> before_on_member(const write_step& of) const {
    return last([&of](const write_step& one) {
      return one.node == of.node && rank(one) < rank(of) && one.at_us <= of.at_us;
    });
  }

  const step_list& steps_;
  std::string leader_;
  std::string forwarder_;
};

/// By time. A step that was taken twice, as when an entry is sent again, counts the first time.
step_list steps_of(const std::vector<line_ptr>& marks) {
  step_list all;
  for (const auto& mark : marks)
    all.push_back({mark->text("Node"), mark->text("Step"), mark->text("Peer"),
                   mark->whole("AtUs") - mark->whole("ClockOffsetUs"), std::nullopt});
  const auto place = [](const write_step& one) {
    return std::tuple{one.at_us, std::find(step_order.begin(), step_order.end(), one.step), one.node,
                      one.peer};
  };
  std::sort(all.begin(), all.end(),
            [&place](const write_step& a, const write_step& b) { return place(a) < place(b); });
  step_list out;
  for (const auto& one : all) {
    if (std::none_of(out.begin(), out.end(), [&one](const write_step& had) {
          return had.node == one.node && had.step == one.step && had.peer == one.peer;
        }))
      out.push_back(one);
  }
  return out;
}

/// Each step after its cause. An error of the clocks may show it earlier: then it takes the time of its cause.
step_list in_causal_order(const step_list& steps, std::vector<std::size_t>& place_of_step) {
  const std::size_t unplaced = steps.size();
  place_of_step.assign(steps.size(), unplaced);
  step_list out;
  while (out.size() < steps.size()) {
    std::size_t next = unplaced;
    for (std::size_t i = 0; i < steps.size() && next == unplaced; ++i) {
      if (place_of_step[i] == unplaced && (!steps[i].cause || place_of_step[*steps[i].cause] != unplaced))
        next = i;
    }
    const bool ring = next == unplaced; // marks that no cluster makes
    if (ring)
      next = static_cast<std::size_t>(std::find(place_of_step.begin(), place_of_step.end(), unplaced) -
                                      place_of_step.begin());
    auto one = steps[next];
    one.cause = one.cause && !ring ? std::optional{place_of_step[*one.cause]} : std::nullopt;
    if (one.cause) {
      one.at_us = std::max(one.at_us, out[*one.cause].at_us);
      one.took_us = one.at_us - out[*one.cause].at_us;
    }
    place_of_step[next] = out.size();
    out.push_back(one);
  }
  return out;
}

} // namespace

write_path join_marks(const std::vector<line_ptr>& marks) {
  write_path out;
  auto steps = steps_of(marks);
  if (steps.empty())
    return out;
  const cause_finder finder{steps};
  for (auto& one : steps)
    one.cause = finder.cause_of(one);
  std::vector<std::size_t> place_of_step;
  out.steps = in_causal_order(steps, place_of_step);
  const auto began_us = out.steps.front().at_us;
  for (auto& one : out.steps)
    one.at_us -= began_us;
  for (std::optional at = place_of_step[finder.end().value_or(steps.size() - 1)]; at;
       at = out.steps[*at].cause) {
    out.steps[*at].awaited = true;
    out.took_us += out.steps[*at].took_us;
  }
  for (const auto& mark : marks) {
    const bool of_leader = std::any_of(steps.begin(), steps.end(), [&mark](const write_step& one) {
      return one.step == "proposed" && one.node == mark->text("Node");
    });
    const auto error_us = of_leader ? 0 : mark->whole("ClockErrorUs");
    out.error_us = out.error_us < 0 || error_us < 0 ? -1 : std::max(out.error_us, error_us);
  }
  return out;
}

} // namespace holdfast::cli::console
