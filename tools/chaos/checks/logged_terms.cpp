#include "tools/chaos/checks/logged_terms.hpp"

#include "tools/chaos/checks/leader_log.hpp"

#include <algorithm>
#include <fstream>
#include <sstream>

namespace holdfast::chaos {

namespace {

/// Before it joined, each member led a cluster of its own. Of that time only the leader under which the load began counts.
void drop_terms_before_load(unsigned first_active, run_record& record) {
  auto& terms = record.terms;
  const auto load = record.load_from;
  const auto during = std::ranges::find_if(terms, [load](const auto& one) { return one.at >= load; });
  const auto last = std::find_if(std::make_reverse_iterator(during), terms.rend(),
                                 [first_active](const auto& one) { return one.member == first_active; });
  const auto kept = last == terms.rend() ? during : last.base() - 1;
  const auto start = kept == terms.end() ? term_start{} : *kept;
  std::erase_if(terms, [&](const auto& one) {
    return one.at < load && (one.member != start.member || one.term != start.term);
  });
}

} // namespace

void read_terms(cluster& from, unsigned first_active, run_record& record) {
  for (const auto& one : from.members()) {
    std::ostringstream log;
    log << std::ifstream(one->log, std::ios::binary).rdbuf();
    for (const auto& led : leaderships(log.str()))
      record.terms.push_back({led.unix_ns - record.unix_ns_at_zero, one->number, led.term, led.cluster});
  }
  std::ranges::sort(record.terms, {}, &term_start::at);
  if (record.true_clocks)
    drop_terms_before_load(first_active, record);
}

} // namespace holdfast::chaos
