#include "parser.hpp"
#include "runtime.hpp"
#include "unicode.hpp"

#include <algorithm>
#include <cassert>

namespace holdfast::gotemplate {
namespace {

constexpr std::size_t max_excerpt_bytes = 300;

/// One line of valid UTF-8, which is safe in logs and JSON.
std::string excerpt_of(std::string_view source) {
  std::string excerpt;
  for_each_rune(source.substr(0, max_excerpt_bytes), [&](decoded_rune next, std::string_view) {
    excerpt += encode_rune(is_printable(next.rune) ? next.rune : U' ');
  });
  return source.size() > max_excerpt_bytes ? excerpt + "..." : excerpt;
}

template_ptr parse_source(std::string_view name, std::string_view source, const limits& bounds,
                          context* budget, bool confidential) {
  if (source.size() > bounds.source_bytes && source.find("{{") != source.npos) {
    error failure("source exceeds the limit of " + std::to_string(bounds.source_bytes) + " bytes",
                  error_kind::limit);
    failure.set_location({std::string(name), 1, 1, {}});
    throw error(std::move(failure));
  }
  if (budget != nullptr) {
    budget->charge(source.size());
    // The text is copied, and so are string constants with escape sequences.
    budget->memory().reserve(sizeof(parsed_template) + name.size() + 2 * source.size());
  }
  auto parsed = std::make_shared<parsed_template>();
  parsed->name = name;
  parsed->text = source;
  parsed->confidential = confidential;
  parser(*parsed, bounds.depth, budget).run();
  return parsed;
}

} // namespace

void locate(error& failure, const parsed_template& parsed, std::string_view source) {
  if (failure.where().line != 0)
    return;
  assert(source.data() >= parsed.text.data() && source.data() <= parsed.text.data() + parsed.text.size());
  const std::string_view before(parsed.text.data(), source.data());
  const auto line = static_cast<std::size_t>(std::ranges::count(before, '\n')) + 1;
  const std::size_t line_start = line == 1 ? 0 : before.rfind('\n') + 1;
  failure.set_location(
      {parsed.name, line, before.size() - line_start + 1, parsed.confidential ? "" : excerpt_of(source)});
}

template_ptr parse(std::string_view name, std::string_view source, const limits& bounds) {
  return parse_source(name, source, bounds, nullptr, false);
}

template_ptr context::parse(std::string_view name, std::string_view source) {
  return parse_source(name, source, state_->settings.bounds, this, false);
}

template_ptr parse_confidential(context& ctx, std::string_view name, std::string_view text) {
  return parse_source(name, text, ctx.internal().settings.bounds, &ctx, true);
}

bool defines(const parsed_template& parsed, std::string_view name) {
  return parsed.definitions.contains(name);
}

const std::vector<std::string>& included_names(const parsed_template& parsed) {
  return parsed.included_names;
}

} // namespace holdfast::gotemplate
