#include "store/duties.hpp"

namespace holdfast::msg {

std::span<const part_row> duty_table::rows() {
  return part_table;
}

const part_row& duty_table::row(part id) {
  return row_of(id);
}

std::optional<part> duty_table::find(std::string_view name) {
  return part_named(name);
}

duty_set duty_table::remaining(part_set faulty, bool paired) {
  return duties_of(faulty, paired);
}

std::vector<std::string> names_of(duty_set duties) {
  std::vector<std::string> out;
  for (auto at = duty_names.size(); at-- > 0;) {
    if (duties.has(static_cast<duty>(at)))
      out.emplace_back(duty_names.at(at));
  }
  return out;
}

std::vector<std::string> names_of(part_set parts) {
  std::vector<std::string> out;
  for (const auto& row : part_table) {
    if (parts.has(row.id))
      out.emplace_back(row.name);
  }
  return out;
}

part_set parts_of(const std::vector<part_fault>& faults) {
  part_set out;
  for (const auto& fault : faults)
    out.add(fault.where);
  return out;
}

} // namespace holdfast::msg
