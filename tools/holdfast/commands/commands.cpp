#include "tools/holdfast/commands/commands.hpp"

#include "tools/client/documents/printable.hpp"
#include "tools/holdfast/commands/names.hpp"
#include "tools/holdfast/input/object_input.hpp"
#include "util/http_status.hpp"
#include "util/values.hpp"

#include <ostream>

namespace holdfast::cli {

namespace {

/// -X: a returned object that has Errors ends the command with 1, after the object was shown.
void refuse_errors(const value& v) {
  if (v.IsArray()) {
    for (const auto& item : v.GetArray())
      refuse_errors(item);
  }
  if (!v.IsObject())
    return;
  const auto errors = v.FindMember("Errors");
  if (errors != v.MemberEnd() && errors->value.IsArray() && !errors->value.Empty())
    throw failure{"the object has errors: " + to_compact(errors->value)};
}

} // namespace

void context::print(const value& v) {
  format_settled = true;
  result_stream() << (config.output.format == "summary"
                          ? render_summary(v, summary_columns(command), config.output,
                                           names_for_summary(*this))
                          : render(v, config.output));
  if (config.object_errors_fatal)
    refuse_errors(v);
}

warning_sink context::warnings() const {
  return [tell = config.person.tell](const std::string& text) { tell("warning: " + printable(text)); };
}

document context::read_object(std::string_view kind, const std::string& argument) const {
  return parse_object_input(kind, read_input(argument, config.types), warnings());
}

std::string join(std::string_view a, std::string_view b) {
  std::string out{a};
  while (!b.empty() && b.front() == '/')
    b.remove_prefix(1);
  if (out.empty() || out.back() != '/')
    out += '/';
  return out.append(b);
}

query filters(const std::vector<std::string>& words) {
  query out;
  for (const auto& word : words) {
    const auto equals = word.find('=');
    if (equals == std::string::npos || equals == 0)
      throw failure{"a filter has the form Field=value, not '" + word + "'"};
    out.emplace_back(word.substr(0, equals), word.substr(equals + 1));
  }
  return out;
}

input_text context::input_with_params(const std::string& argument) {
  auto input = read_input(argument, config.types);
  input.shows_param = [this](const std::string& param) {
    request look;
    look.path = join("params", param);
    const auto response = server().call_any(std::move(look));
    return response.status == http_status::not_found ||
           (response.status == http_status::ok &&
            !json::flag_at(parse_json(response.body, "the response"), "Secure"));
  };
  return input;
}

long long duration_ms(const std::string& word) {
  const auto span = util::parse_duration(word, std::chrono::seconds(1));
  if (!span)
    throw failure{"'" + word +
                  "' is not a duration: expected a number and ns, us, ms, s, m, h, d, w, mo or y"};
  return std::chrono::duration_cast<std::chrono::milliseconds>(*span).count();
}

} // namespace holdfast::cli
