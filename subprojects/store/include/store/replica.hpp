// What the active member knows of one member, as far as store/redundancy.hpp needs it. Pure values.
#pragma once

#include <cstdint>
#include <string>

namespace holdfast::msg {

struct replica {
  bool stores = false;       ///< it votes, is heard, makes progress and has disk space
  bool eligible = false;     ///< it could become active, and then serve requests and hold the address
  std::uint64_t unheard = 0; ///< bit N: it does not hear replica N
  bool has_files = true;     ///< it holds every file, and can serve it
  bool takes_files = true;   ///< it has room for more, and can store them
  bool votes = true;
  bool responds = true;
  bool observer = false;
  bool holds_address = true; ///< it would, if it became active
  bool lacks_space = false;  ///< it is too small for the data, or has room only for deletions
  std::string id{};          ///< raft ID
  std::string name{};
};

} // namespace holdfast::msg
