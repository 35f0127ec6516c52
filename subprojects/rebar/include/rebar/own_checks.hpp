// What makes an object of one kind wrong beyond its description (contract §3.3): kind_rules::defects of the
// kinds that have such rules. Each gives the texts of the refusal, without the key. Pure: any thread.
#pragma once

#include "objects/kind_rules.hpp"
#include "objects/transaction_draft.hpp"
#include "util/json_value.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace holdfast::api {

[[nodiscard]] std::vector<std::string> boot_env_defects(std::string_view key, const json::value& object,
                                                        const transaction_draft& draft);
/// The systems that its templates name, and prerequisites that form a circle. Requirement: API-21.
[[nodiscard]] std::vector<std::string> task_defects(std::string_view key, const json::value& object,
                                                    const transaction_draft& draft);
[[nodiscard]] std::vector<std::string> machine_defects(std::string_view key, const json::value& object,
                                                       const transaction_draft& draft);
[[nodiscard]] std::vector<std::string> param_defects(std::string_view key, const json::value& object,
                                                     const transaction_draft& draft);
[[nodiscard]] std::vector<std::string> param_warnings(const json::value& object,
                                                      const transaction_draft& draft);
[[nodiscard]] std::vector<std::string> plugin_defects(std::string_view key, const json::value& object,
                                                      const transaction_draft& draft);
[[nodiscard]] std::vector<std::string> tenant_defects(std::string_view key, const json::value& object,
                                                      const transaction_draft& draft);

/// The `Templates` of an object of any kind.
[[nodiscard]] std::vector<std::string> template_defects(const kind& desc, const json::value& object);

} // namespace holdfast::api
