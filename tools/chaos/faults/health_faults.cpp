#include "tools/chaos/faults/health_faults.hpp"

#include <filesystem>
#include <fstream>

namespace holdfast::chaos {

void act_on_health(action_kind what, cluster& on, const member& one) {
  if (what == action_kind::fail_check) {
    std::ofstream{sick_mark(one)};
    return;
  }
  if (what == action_kind::mend_check) {
    std::filesystem::remove(sick_mark(one));
    return;
  }
  const auto drop = [&](const std::vector<std::string>& which) {
    std::vector<std::string> command{"iptables", "-w",  "-I",      "INPUT",
                                     "-p",       "tcp", "--dport", std::to_string(on.place(one).port)};
    command.insert(command.end(), which.begin(), which.end());
    command.insert(command.end(), {"-j", "DROP"});
    must_run(command, on.net()->space(one.number));
  };
  if (what == action_kind::hold_queue) {
    drop({"--syn"}); // as the kernel does when the queue of a listener is full
  } else if (what == action_kind::block_api) {
    for (const auto* other : on.enrolled()) {
      if (other != &one)
        drop({"-s", other->address});
    }
  } else {
    drop({"-s", network::clients_address()});
    on.net()->set_front(one.number, false);
  }
}

} // namespace holdfast::chaos
