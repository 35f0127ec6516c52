#include <gotemplate/error.hpp>

namespace holdfast::gotemplate {

error::error(std::string cause, error_kind kind) : kind_(kind), cause_(std::move(cause)), message_(cause_) {}

void error::set_location(location where) {
  where_ = std::move(where);
  message_ = where_.template_name + ':' + std::to_string(where_.line) + ':' + std::to_string(where_.column) +
             ": " + cause_;
  if (!where_.excerpt.empty())
    message_ += ": " + where_.excerpt;
}

} // namespace holdfast::gotemplate
