#include "tools/chaos/checks/administration.hpp"

#include "tools/chaos/checks/instant.hpp"
#include "tools/chaos/scenario/scenario_words.hpp"

#include <algorithm>

namespace holdfast::chaos {

namespace {

bool changes_membership(admin_command command) {
  using enum admin_command;
  return command == join || command == leave || command == remove || command == replace;
}

bool can_undo(const admin_operation& other, const admin_operation& done) {
  using enum admin_command;
  if (done.command == promote || done.command == yield)
    return other.command == promote || other.command == yield;
  if (other.member != done.member)
    return false;
  const bool adds = done.command == join || done.command == replace;
  if (changes_membership(done.command))
    return other.command == replace || (changes_membership(other.command) && adds != (other.command == join));
  return changes_membership(other.command) || other.command == done.command;
}

bool overlaps(const admin_operation& other, const admin_operation& done) {
  return other.called <= done.finished &&
         other.finished + (other.succeeded ? 0 : failed_command_lingers) >= done.called;
}

} // namespace

std::vector<std::string> check_administration(const std::vector<admin_operation>& all) {
  std::vector<std::string> out;
  for (const auto& one : all) {
    const auto explains = [&one](const admin_operation& other) {
      return &other != &one && can_undo(other, one) && overlaps(other, one);
    };
    if (one.succeeded && !one.contradiction.empty() && std::ranges::none_of(all, explains))
      out.push_back(std::string(word_of(one.command)) + " of member " + std::to_string(one.member) +
                    " succeeded at " + instant(one.finished) + ", but " + one.contradiction);
  }
  return out;
}

} // namespace holdfast::chaos
