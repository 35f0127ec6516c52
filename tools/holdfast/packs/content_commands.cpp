// contents: content packs on the server.
#include "tools/holdfast/apply/apply_command.hpp"
#include "tools/holdfast/objects/object_commands.hpp"
#include "tools/holdfast/packs/pack_commands.hpp"
#include "util/http_status.hpp"

#include <ostream>

namespace holdfast::cli {

namespace {

struct content_words {
  std::string id;
  bool flag = false;
  std::string source;
};

std::string name_of_content(const value& content) {
  if (content.IsObject() && content.HasMember("meta") && content["meta"].IsObject() &&
      content["meta"].HasMember("Name") && content["meta"]["Name"].IsString())
    return content["meta"]["Name"].GetString();
  throw failure{"the content has no meta.Name"};
}

bool has_content(context& c, const std::string& name) {
  const document all = c.server().get("contents");
  for (const auto& summary : all.GetArray()) {
    if (summary.IsObject() && summary.HasMember("meta") && name_of_content(summary) == name)
      return true;
  }
  return false;
}

void add_content_write(CLI::App& group, const std::string& name, context& c) {
  auto w = std::make_shared<content_words>();
  auto* verb = group.add_subcommand(name, name + " a content pack from JSON or YAML");
  verb->add_option("content", w->source, "JSON, YAML, a file or -")->required();
  verb->add_flag("--replace-writable", w->flag, "take over writable objects of the same name");
  verb->callback([w, name, &c] {
    const document content = c.read_object("contents", w->source);
    const std::string id = name_of_content(content);
    query q;
    if (w->flag)
      q.emplace_back("replaceWritable", "true");
    const bool put = name == "update" || (name == "upload" && has_content(c, id));
    c.print(c.server().send(put ? "PUT" : "POST", put ? join("contents", id) : "contents",
                            to_compact(content), std::move(q)));
  });
}

} // namespace

void add_content_commands(CLI::App& app, context& c) {
  auto* group = app.add_subcommand("contents", "manage content packs, on the server and as local files");
  group->require_subcommand(1);
  group->add_subcommand("list", "list the content packs")->callback([&c] {
    c.print(c.server().get("contents"));
  });
  auto s = std::make_shared<content_words>();
  auto* show = group->add_subcommand("show", "show one content pack");
  show->add_option("name", s->id)->required();
  show->callback([s, &c] { c.print(c.server().get(join("contents", s->id))); });
  auto e = std::make_shared<content_words>();
  auto* exists = group->add_subcommand("exists", "exit 0 if the pack exists, 1 if not");
  exists->add_option("name", e->id)->required();
  exists->callback([e, &c] {
    request what;
    what.path = join("contents", e->id);
    if (http_status::is_error(c.server().call_any(std::move(what)).status))
      throw failure{"contents:" + e->id + " does not exist"};
  });
  for (const std::string name : {"create", "update", "upload"})
    add_content_write(*group, name, c);
  auto d = std::make_shared<content_words>();
  auto* destroy = group->add_subcommand("destroy", "remove a content pack and its objects");
  destroy->alias("delete");
  destroy->add_option("name", d->id)->required();
  destroy->add_flag("--if-exists", d->flag, "succeed if it does not exist");
  destroy->callback([d, &c] {
    const auto path = join("contents", d->id);
    const bool deleted = change_unless_done(
        d->flag, [&] { return is_absent(c, path); }, [&] { send_guarded(c, "DELETE", path); });
    *c.out << (deleted ? "Deleted content " : "There is no content ") << d->id;
  });
  add_pack_commands(*group, c);
}

} // namespace holdfast::cli
