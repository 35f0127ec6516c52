// The conditions of `holdfast console --until`. Pure.
//
//   condition  = all { "||" all }
//   all        = comparison { "&&" comparison }
//   comparison = operand [ ( "==" | "!=" | "<" | "<=" | ">" | ">=" ) operand ]
//   operand    = name | number | "text" | 'text' | true | false | "!" operand | "(" condition ")"
//
// node.KEY, vip.KEY, file.KEY and actor.NAME.KEY are what a member's last sample says; node.Away is true for one that does
// not answer, of which only node.Name and node.Node are known besides. cluster.KEY is the same for all members. A
// comparison with something unknown, or of two types, is false.
#pragma once

#include "tools/console/model.hpp"

namespace holdfast::cli::console {

class condition {
public:
  /// Throws failure, which says where the text is wrong.
  explicit condition(std::string_view source);

  /// Empty when it holds on all members. Otherwise on which it does not, with the values of its names there.
  [[nodiscard]] std::string unmet(const model& seen) const;
  [[nodiscard]] bool asks_of_actors() const;

  struct term;

private:
  std::shared_ptr<const term> root_;
  std::set<std::string> names_;
};

} // namespace holdfast::cli::console
