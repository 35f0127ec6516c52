#include "rebar/jobs/log_packs.hpp"

#include "objects/text/stored_json.hpp"
#include "rebar/jobs/job_log.hpp"
#include "rebar/jobs/log_parts.hpp"
#include "rebar/log_format.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <map>

namespace holdfast::api {
namespace {

std::uint64_t hex_field(std::string_view text) {
  std::uint64_t out = 0;
  std::from_chars(text.data(), text.data() + text.size(), out, 16);
  return out;
}

std::string log_pack_key(std::uint64_t id) {
  return fmt::format("{:012x}", id);
}

/// Stands in for a job in the key of the pack's file.
std::string log_pack_name(std::uint64_t id) {
  return "pack-" + log_pack_key(id);
}

/// Avoids the JSON parser, because a survey reads every record.
std::vector<log_slice> slices_in(std::string_view record) {
  constexpr std::size_t width = 30;
  record.remove_prefix(record.find('"') + 1);
  std::vector<log_slice> out;
  for (auto rest = record.substr(0, record.find('"')); rest.size() >= width; rest.remove_prefix(width))
    out.push_back({hex_field(rest.substr(0, 12)), hex_field(rest.substr(12, 6)),
                   hex_field(rest.substr(18, 6)), hex_field(rest.substr(24, 6))});
  return out;
}

struct pack_usage {
  std::uint64_t size = 0;
  std::uint64_t live = 0;
  [[nodiscard]] bool is_sparse() const { return 4 * live <= 3 * size; }
};

pack_usage parse_pack_usage(std::optional<std::string_view> text) {
  const auto doc = json::parse_stored(text);
  return doc ? pack_usage{json::number_at(*doc, "Size"), json::number_at(*doc, "Live")} : pack_usage{};
}

void put_pack_usage(transaction_draft& draft, std::uint64_t id, pack_usage usage) {
  draft.put(log_packs_prefix, log_pack_key(id),
            fmt::format(R"({{"Size":{},"Live":{}}})", usage.size, usage.live));
}

void release_slice(transaction_draft& draft, const log_slice& slice) {
  const auto key = log_pack_key(slice.pack);
  const auto usage = parse_pack_usage(draft.get(log_packs_prefix, key));
  if (usage.live > slice.size)
    return put_pack_usage(draft, slice.pack, {usage.size, usage.live - slice.size});
  draft.remove(log_packs_prefix, key);
  draft.remove(job_logs_prefix, log_parts_key(log_pack_name(slice.pack)));
}

/// The emptiest ones, which free the most for each byte that is written.
std::map<std::uint64_t, sparse_pack> sparsest_packs(const msg::object_view& view) {
  constexpr std::size_t most_surveyed = 128;
  std::multimap<std::uint64_t, std::uint64_t> by_percent;
  view.scan(log_packs_prefix, "", [&](std::string_view key, const msg::object_ref& stored) {
    if (const auto usage = parse_pack_usage(stored->json); usage.size > 0 && usage.is_sparse())
      by_percent.emplace(100 * usage.live / usage.size, hex_field(key));
    if (by_percent.size() > most_surveyed)
      by_percent.erase(std::prev(by_percent.end()));
    return true;
  });
  std::map<std::uint64_t, sparse_pack> out;
  for (const auto& [percent, id] : by_percent)
    if (const auto file = pack_file(view, id))
      out[id].file = *file;
  return out;
}

} // namespace

bool format_has_packs(const msg::object_view& view) {
  constexpr std::uint64_t packs_format = 5;
  return has_log_format(view, packs_format);
}

packed_log read_packed_log(const msg::object_view& view, std::string_view job) {
  packed_log out;
  const auto stored = view.get(log_slices_prefix, job);
  if (!stored)
    return out;
  out.slices = slices_in(stored->json);
  if (const auto doc = json::parse(stored->json); doc && doc->IsArray() && doc->Size() >= 5) {
    const json::value& values = *doc;
    out.last = {0, std::string(json::text(values[1])), std::string(json::text(values[2])),
                values[3].IsInt64() ? values[3].GetInt64() : 0, values[4].IsTrue()};
  }
  return out;
}

void put_packed_log(transaction_draft& draft, std::string_view job, const packed_log& log) {
  std::string slices;
  for (const auto& one : log.slices)
    slices += fmt::format("{:012x}{:06x}{:06x}{:06x}", one.pack, one.offset, one.size, one.parts_before);
  draft.put(log_slices_prefix, job,
            fmt::format(R"(["{}","{:.16}","{:.8}",{},{}])", slices, log.last.sha256, log.last.by,
                        log.last.at_ms, log.last.recurring));
}

void drop_packed_log(transaction_draft& draft, std::string_view job) {
  const auto stored = draft.get(log_slices_prefix, job);
  if (!stored)
    return;
  for (const auto& slice : slices_in(*stored))
    release_slice(draft, slice);
  draft.remove(log_slices_prefix, job);
}

std::uint64_t unused_pack_id(const msg::object_view& view) {
  auto id = view.applied_index();
  while (view.get(log_packs_prefix, log_pack_key(id))) // a restored log uses indexes again
    ++id;
  return id;
}

std::optional<msg::blob> pack_file(const msg::object_view& view, std::uint64_t id) {
  const auto files = log_parts(view, log_pack_name(id));
  return files.empty() ? std::nullopt : std::optional(files.front());
}

bool retain_pack(transaction_draft& draft, const log_pack& pack, std::uint64_t bytes) {
  const auto known = pack_file(draft.base(), pack.id);
  if (known && *known != pack.file)
    return false;
  if (!known)
    put_log_parts(draft, log_pack_name(pack.id), {pack.file});
  const auto usage = parse_pack_usage(draft.get(log_packs_prefix, log_pack_key(pack.id)));
  put_pack_usage(draft, pack.id, {pack.file.size, usage.live + bytes});
  return true;
}

std::uint64_t sparse_bytes(const msg::object_view& view) {
  std::uint64_t out = 0;
  view.scan(log_packs_prefix, "", [&out](std::string_view, const msg::object_ref& stored) {
    if (const auto usage = parse_pack_usage(stored->json); usage.is_sparse())
      out += usage.size - usage.live;
    return true;
  });
  return out;
}

pack_survey survey_packs(const msg::object_view& view) {
  pack_survey out;
  auto packs = sparsest_packs(view);
  view.scan(log_slices_prefix, "", [&](std::string_view job, const msg::object_ref& stored) {
    if (out.orphans.size() < pack_logs && !view.get("jobs", job)) {
      out.orphans.emplace_back(job);
      return true;
    }
    for (const auto& slice : slices_in(stored->json)) {
      if (const auto found = packs.find(slice.pack); found != packs.end()) {
        found->second.slices.emplace_back(job, slice);
        found->second.live += slice.size;
      }
    }
    return true;
  });
  std::uint64_t bytes = 0;
  std::size_t slices = 0;
  for (auto& [id, pack] : packs) {
    if (out.groups.empty() || bytes + pack.live > pack_bytes || slices + pack.slices.size() > pack_logs) {
      out.groups.emplace_back();
      bytes = slices = 0;
    }
    bytes += pack.live;
    slices += pack.slices.size();
    out.groups.back().push_back(std::move(pack));
  }
  return out;
}

msg::transaction plan_repack(const msg::view_ptr& view, const std::vector<sparse_pack>& from,
                             const log_pack& to) {
  transaction_draft draft(view);
  std::map<std::string_view, packed_log> logs; // one log may have slices in several of the packs
  std::uint64_t offset = 0;
  std::uint64_t live = 0;
  for (const auto& pack : from) {
    for (const auto& [job, slice] : pack.slices) {
      auto& log = logs.try_emplace(job, read_packed_log(*view, job)).first->second;
      const auto found = std::ranges::find(log.slices, slice);
      if (found != log.slices.end() && pack_file(*view, slice.pack) == pack.file) {
        release_slice(draft, slice);
        *found = {to.id, offset, slice.size, slice.parts_before};
        put_packed_log(draft, job, log);
        live += slice.size;
      }
      offset += slice.size;
    }
  }
  return live > 0 && retain_pack(draft, to, live) ? draft.take() : msg::transaction();
}

msg::transaction plan_orphan_removal(const msg::view_ptr& view, const std::vector<std::string>& jobs) {
  transaction_draft draft(view);
  for (const auto& job : jobs) {
    if (view->get("jobs", job))
      continue;
    draft.expect_unchanged("jobs", job);
    if (drop_job_log(draft, job) != log_removal::done)
      break;
  }
  return draft.take();
}

} // namespace holdfast::api
