// A running cluster gets another virtual address. One transaction changes it, after every member has said that it can carry it.
// Each member then has its guard look after the new one, and the holder's takes the old one off first. Who may hold an address
// does not change by that: the lease decides, as ever (architecture §7). Loop thread only.
// Requirements: C-18, B-16.
#pragma once

#include "actors/cluster/enrolment/enrolment.hpp"
#include "actors/cluster/format_gate.hpp"

namespace holdfast::cluster {

class address_change : cluster_part {
public:
  address_change(const cluster_tools& with, enrolment& enrols, format_gate& gate, command_runner& runner)
      : cluster_part(with), enrols_(enrols), gate_(gate), runner_(runner) {}

  /// On the active, also when another member was asked.
  answer_t change(msg::change_address call);
  /// 422 with the reasons why this member cannot carry that address.
  answer_t judge(std::string address, bool extra = false);

private:
  boost::asio::awaitable<std::vector<std::string>> objections(std::string address, bool extra, bool force);

  enrolment& enrols_;
  format_gate& gate_;
  command_runner& runner_;
};

} // namespace holdfast::cluster
