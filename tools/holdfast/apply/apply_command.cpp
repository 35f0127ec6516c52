#include "tools/holdfast/apply/apply_command.hpp"

#include "tools/client/documents/printable.hpp"
#include "tools/holdfast/apply/apply_run.hpp"
#include "util/http_status.hpp"
#include "util/json_text.hpp"
#include "util/utf8_repair.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace holdfast::cli {

namespace {

struct apply_options {
  std::vector<std::string> files, named_files;
  std::string kind;
  bool dry_run = false;
  bool diff = false;
  bool prune_params = false;
  bool whole = false;
  bool exit_code = false;
};

constexpr int exit_changed = 3;

constexpr std::array apply_result_names{"created", "updated", "unchanged", "partial",
                                        "failed",  "unknown", "skipped"};

const char* result_name(apply_result result) {
  return apply_result_names.at(static_cast<std::size_t>(result));
}

/// Also hides what is not secure but has a name such as ipmi/password.
std::string shown_value(const field_change& change, const std::optional<std::string>& text) {
  if (!text || change.secret)
    return text ? R"j("(hidden)")j" : "null";
  auto holder = parse_json(msg::json_object().raw(change.key.value_or("Value"), *text).take(), "a value");
  hide_secrets(holder, {});
  return to_compact(holder.MemberBegin()->value);
}

std::string item_text(const apply_item& item, const apply_options& options) {
  auto out = fmt::format("{} {}{}", printable(item.declared.label()),
                         options.dry_run && item.needs_write() ? "would be " : "", result_name(item.result));
  if (!item.error.empty())
    return out + printable_lines(fmt::format(" ({}): {}", item.declared.place, item.error)) + '\n';
  if (item.result != apply_result::updated)
    return out + '\n';
  const char* separator = ": ";
  for (const auto& one : item.effects)
    out += options.diff
               ? "\n  " + printable(fmt::format("{}: {} -> {}", one.name(), shown_value(one, one.before),
                                                shown_value(one, one.after)))
               : std::exchange(separator, ", ") + printable(one.name());
  return out + '\n';
}

std::string item_json(const apply_item& item, const apply_options& options) {
  std::vector<std::string> changes, warnings;
  for (const auto& one : item.effects) {
    msg::json_object change;
    change.text("Field", one.name());
    if (one.is_removal())
      change.flag("Removed", true);
    if (options.diff)
      change.raw("Old", shown_value(one, one.before)).raw("New", shown_value(one, one.after));
    if (item.result == apply_result::updated || item.result == apply_result::partial)
      changes.push_back(change.take());
  }
  std::ranges::transform(item.warnings, std::back_inserter(warnings), json::quoted);
  if (!options.dry_run && item.needs_write()) // the write's own response has printed it
    for (const auto& warning : item.write_warnings)
      if (warning.contains("will be erased"))
        warnings.push_back(json::quoted(warning));
  return msg::json_object()
      .text("Kind", item.declared.kind->prefix)
      .text("Name", item.declared.name)
      .text("Source", msg::as_utf8(item.declared.place))
      .text("Result", result_name(item.result))
      .raw("Changes", msg::json_list(changes))
      .raw("Warnings", msg::json_list(warnings))
      .text("Error", msg::as_utf8(item.error))
      .take();
}

bool prints_document(const context& c) {
  return c.config.output.wants_json() || (c.config.output.format_flag && c.config.output.format == "yaml");
}

void report_item(context& c, apply_item& item, const apply_options& options) {
  if (options.dry_run && item.needs_write())
    std::ranges::copy(item.write_warnings, std::back_inserter(item.warnings));
  if (!item.unavailable.empty() && item.result <= apply_result::unchanged) {
    item.warnings.push_back("not available: " + item.unavailable);
    if (c.config.object_errors_fatal)
      c.exit_code = 1;
  }
  for (const auto& warning : item.warnings)
    c.warnings()(item.declared.label() + ": " + warning);
  if (prints_document(c))
    return;
  *c.out << item_text(item, options) << std::flush; // so that an interrupted run has said what it did
  // Scripts read the line on standard output, which names a removed key like a changed one.
  if (item.result != apply_result::updated && item.result != apply_result::partial)
    return;
  for (const auto& one : item.effects) {
    const bool emptied = options.whole && !one.key && one.before && (!one.after || one.after == "[]");
    if (one.is_removal() || emptied)
      c.config.person.tell(
          printable(fmt::format("{}: {} {} {}", item.declared.label(), one.name(),
                                options.dry_run ? "would be" : "was", emptied ? "emptied" : "removed")));
  }
}

void report_run(context& c, const std::vector<apply_item>& items, const apply_options& options,
                bool previewed) {
  const auto count = [&items](apply_result result) {
    return static_cast<std::uint64_t>(std::ranges::count(items, result, &apply_item::result));
  };
  std::vector<std::string> totals, objects;
  msg::json_object counts;
  for (std::size_t at = 0; at < apply_result_names.size(); ++at) {
    const auto found = count(static_cast<apply_result>(at));
    counts.number(apply_result_names.at(at), found);
    if (found != 0)
      totals.push_back(fmt::format("{} {}", found, apply_result_names.at(at)));
  }
  const bool changed =
      count(apply_result::created) + count(apply_result::updated) + count(apply_result::partial) > 0;
  const bool unknown = count(apply_result::unknown) > 0;
  if (const auto stopped = std::ranges::find_if(items, [](const auto& one) { return !one.error.empty(); });
      stopped != items.end()) {
    c.exit_code = unknown ? 2 : 1;
    *c.err << printable_lines(
        fmt::format("Error: {}: {}\n{}\n", stopped->declared.label(), stopped->error,
                    unknown   ? "Repeat the command when the cluster responds; that is safe"
                    : changed ? "The earlier changes stay. Repeat the command to continue"
                              : "Nothing was changed"));
  }
  if (options.exit_code && changed && c.exit_code == 0)
    c.exit_code = exit_changed;
  if (!prints_document(c)) {
    *c.out << fmt::format("{}{}\n", fmt::join(totals, ", "),
                          options.dry_run      ? " (dry run; nothing was changed)"
                          : changed || unknown ? ""
                                               : "; nothing was changed");
    return;
  }
  for (const auto& item : items)
    objects.push_back(item_json(item, options));
  c.print(parse_json(msg::json_object()
                         .flag("Ok", c.exit_code == 0)
                         .raw("Changed", changed   ? "true"
                                         : unknown ? "null"
                                                   : "false")
                         .flag("DryRun", options.dry_run)
                         .flag("Previewed", previewed)
                         .raw("Counts", counts.take())
                         .raw("Objects", msg::json_list(objects))
                         .take(),
                     "the result"));
}

void apply_files(context& c, apply_options options) {
  std::ranges::copy(options.named_files, std::back_inserter(options.files));
  if (options.files.empty())
    throw CLI::RequiredError("files");
  if (!c.config.reference.empty() || c.config.read_locally)
    throw failure{"apply takes neither --ref nor --consistency local; nothing was changed"};
  check_format(c.config.output.format);
  std::vector<apply_item> items;
  apply_run run(c.server(), options.prune_params);
  std::string no_preview;
  try {
    for (auto& declared : read_manifests(options.files, options.kind, options.whole, c.config, c.warnings()))
      items.push_back({std::move(declared)});
    no_preview = run.check(items);
  } catch (const std::runtime_error& error) {
    throw failure{std::string(error.what()) + "\nNothing was changed"};
  }
  if (!no_preview.empty())
    c.warnings()("the server did not check the changes in advance, so it may refuse or normalize some: " +
                 no_preview);
  bool stopped = std::ranges::count(items, apply_result::failed, &apply_item::result) > 0;
  for (auto& item : items) {
    if (item.needs_write() && stopped)
      item.result = apply_result::skipped;
    else if (item.needs_write() && !options.dry_run)
      run.write(item);
    stopped = stopped || !item.error.empty();
    report_item(c, item, options);
  }
  report_run(c, items, options, no_preview.empty());
}

} // namespace

void add_apply_command(CLI::App& app, context& c) {
  const auto options = std::make_shared<apply_options>();
  auto* command = app.add_subcommand("apply", "create or update objects so that they match files");
  command->add_option("files", options->files, "YAML or JSON files, directories, or - for standard input");
  // Users of kubectl write `apply -f FILE`, which must not mean --force.
  command->add_option("-f,--filename", options->named_files, "the same; here -f does not mean --force")
      ->allow_extra_args(false);
  command->add_option("--kind", options->kind, "of objects without the field Kind, such as profiles");
  command->add_flag("--dry-run", options->dry_run, "check and report, but change nothing");
  command->add_flag("--diff", options->diff, "show old and new values, except secret ones");
  command->add_flag("--prune-params", options->prune_params,
                    "remove params that an object's Params do not list");
  command->add_flag(
      "--whole", options->whole,
      "each object in the files is complete: reset the fields, params and Meta keys that it leaves out");
  command->add_flag("--exit-code", options->exit_code,
                    "exit 3 if anything is changed, or would be with --dry-run");
  command->callback([options, &c] { apply_files(c, *options); });
}

bool is_absent(context& c, const std::string& path) {
  request what;
  what.method = "HEAD";
  what.path = path;
  if (c.config.read_locally)
    throw failure{"a read with --consistency local cannot prove that " + path + " does not exist"};
  const auto response = c.server().call_any(std::move(what));
  // A proxy's own error page proves nothing.
  return response.status == http_status::not_found &&
         response.header("content-type").starts_with("application/json");
}

bool change_unless_done(bool lenient, const std::function<bool()>& is_done,
                        const std::function<void()>& change) {
  if (lenient && is_done())
    return false;
  try {
    change();
    return true;
  } catch (const failure& error) {
    try {
      if (lenient && is_done())
        return false;
    } catch (const failure&) { // the first error says more
      throw failure{error.what()};
    }
    throw;
  }
}

} // namespace holdfast::cli
