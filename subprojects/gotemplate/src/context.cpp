#include "evaluator.hpp"
#include "format.hpp"
#include "json_writer.hpp"

#include <algorithm>
#include <cassert>

namespace holdfast::gotemplate {
namespace {

template_body top_level_body(context& ctx, const template_ptr& parsed) {
  assert(parsed != nullptr);
  ctx.internal().retained.try_emplace(parsed.get(), parsed);
  return {parsed.get(), &parsed->definitions.at(parsed->name)};
}

value run_to_value(context& ctx, template_body body, value data) {
  text_builder out(ctx);
  evaluator::run(body, data, out);
  return out.finish();
}

} // namespace

template_body resolve_template(context& ctx, std::string_view name) {
  auto& state = ctx.internal();
  for (const parsed_template* source : state.running) {
    ctx.charge_bytes(name.size());
    if (const auto found = source->definitions.find(name); found != source->definitions.end())
      return {source, &found->second};
  }
  auto known = state.looked_up.find(name);
  if (known == state.looked_up.end()) {
    template_ptr parsed = state.settings.lookup ? state.settings.lookup(name) : nullptr;
    if (parsed == nullptr)
      throw error("template not found");
    ctx.memory().reserve(entry_bytes + name.size());
    known = state.looked_up.emplace(name, std::move(parsed)).first;
  }
  const template_ptr& parsed = known->second;
  const auto found = parsed->definitions.find(name);
  return found != parsed->definitions.end() ? template_body{parsed.get(), &found->second}
                                            : top_level_body(ctx, parsed);
}

context::context(options settings) : memory_(settings.bounds.value_bytes), state_(std::make_unique<state>()) {
  state_->settings = std::move(settings);
  grant_credit();
}

context::~context() = default;

void context::grant_credit() {
  const limits& bounds = state_->settings.bounds;
  assert(checked_steps_ <= bounds.steps);
  credit_ = granted_ = std::min(bounds.work_interval, bounds.steps - checked_steps_);
}

void context::check_work(std::uint64_t steps) {
  const limits& bounds = state_->settings.bounds;
  if (steps > bounds.steps - used_steps())
    throw error("work exceeds the limit of " + std::to_string(bounds.steps) + " steps", error_kind::limit);
  const std::uint64_t unreported = granted_ - credit_ + steps;
  checked_steps_ += unreported;
  // If the host aborts, the next charge must ask it again.
  credit_ = granted_ = 0;
  if (bounds.on_work && !bounds.on_work(unreported))
    throw error("rendering was aborted", error_kind::aborted);
  grant_credit();
}

std::string context::render(const template_ptr& parsed, value data) {
  text_builder out(*this, text_builder::budget::output);
  evaluator::run(top_level_body(*this, parsed), data, out);
  return out.take();
}

value context::evaluate(const template_ptr& parsed, value data) {
  return run_to_value(*this, top_level_body(*this, parsed), data);
}

value context::include(std::string_view name, value data) {
  return run_to_value(*this, resolve_template(*this, name), data);
}

value context::expand(std::string_view name, std::string_view text, value data) {
  charge_bytes(text.size());
  if (text.find("{{") == text.npos)
    return memory_.string(text);
  return evaluate(parse_confidential(*this, name, text), data);
}

value context::from_json(std::string_view text) {
  charge(1 + text.size() / 2);
  return memory_.from_json(text, state_->settings.bounds.depth);
}

value context::to_json(value data) {
  text_builder out(*this);
  if (!write_json(out, data, true))
    throw error("value has no JSON encoding");
  return out.finish();
}

value context::to_string(value data) {
  if (data.is_string())
    return data;
  text_builder out(*this);
  format_value(out, data);
  return out.finish();
}

void context::on_missing_key(missing_key result) {
  state_->settings.on_missing_key = result;
}

} // namespace holdfast::gotemplate
