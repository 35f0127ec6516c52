#include "tools/holdfast/templates/upload_command.hpp"

#include "tools/client/documents/json_access.hpp"
#include "tools/client/documents/printable.hpp"
#include "tools/client/documents/source_file.hpp"
#include "util/http_status.hpp"
#include "util/json_text.hpp"
#include "util/utf8.hpp"

namespace holdfast::cli {
namespace {

struct template_upload {
  std::string file;
  std::string as;
  std::string id;
};

void upload_template(const template_upload& given, context& c) {
  constexpr std::size_t largest_write = std::size_t{8} << 20;
  const auto contents = read_source_file(given.file, largest_write, c.warnings());
  if (!msg::valid_utf8(contents))
    throw failure{printable(given.file) + " is not UTF-8 text; save it as UTF-8"};
  if (contents.empty())
    c.warnings()(printable(given.file) + " is empty, so the template will render nothing");
  request create;
  create.method = "POST";
  create.path = "templates";
  create.content_type = "application/json";
  create.body = msg::json_object().text("ID", given.id).text("Contents", contents).take();
  const reply response = c.server().call_any(std::move(create));
  if (response.status == http_status::conflict) { // a patch keeps the template's description and Meta
    const auto step =
        msg::json_object().text("op", "replace").text("path", "/Contents").text("value", contents).take();
    c.print(c.server().send("PATCH", "templates/" + given.id, "[" + step + "]"));
  } else if (http_status::is_error(response.status)) {
    throw failure{error_text(response)};
  } else {
    c.print(parse_json(response.body, "the response"));
  }
}

} // namespace

void add_template_upload_command(CLI::App& templates, context& c) {
  auto given = std::make_shared<template_upload>();
  auto* verb = templates.add_subcommand("upload", "create or replace a template: FILE as ID");
  verb->add_option("file", given->file, "a path, or - for standard input")->required();
  verb->add_option("as", given->as)->required()->check(CLI::IsMember({"as"}));
  verb->add_option("id", given->id, "the template's ID")->required();
  verb->callback([given, &c] { upload_template(*given, c); });
}

} // namespace holdfast::cli
