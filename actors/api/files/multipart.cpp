#include "actors/api/files/multipart.hpp"

#include "objects/error_body.hpp"
#include "objects/text/text_trim.hpp"
#include "util/values.hpp"

#include <algorithm>

namespace holdfast::api {

namespace {

constexpr std::size_t longest_boundary = 200;
constexpr std::size_t longest_part_headers = std::size_t{16} << 10;
constexpr std::size_t most_form_overhead = std::size_t{1} << 20;

[[noreturn]] void refuse_form(const std::string& cause) {
  throw api_error(undecodable("POST", "Invalid multipart upload: " + cause + "; nothing was stored"));
}

/// A parameter of a header such as `form-data; name="file"`.
std::optional<std::string> header_parameter(std::string_view header, std::string_view name) {
  for (const auto part : parts_of(header, ';')) {
    const auto equals = part.find('=');
    if (equals != std::string_view::npos &&
        util::equal_ignoring_case(util::trim(part.substr(0, equals)), name))
      return std::string(trimmed(util::trim(part.substr(equals + 1)), "\""));
  }
  return std::nullopt;
}

/// `headers` is in lower case, and each of its lines follows a line break.
std::string_view part_header(std::string_view headers, const std::string& name) {
  const auto start = headers.find("\r\n" + name + ':');
  if (start == std::string_view::npos)
    return {};
  headers.remove_prefix(headers.find(':', start) + 1);
  return util::trim(headers.substr(0, headers.find('\r')));
}

} // namespace

std::optional<std::string> form_boundary(std::string_view content_type) {
  const auto type = util::to_lower(util::trim(content_type.substr(0, content_type.find(';'))));
  auto boundary = header_parameter(content_type, "boundary");
  // curl -F adds its boundary to any type given with -H. Other multipart types are documents, such as cloud-init's.
  if (type != "multipart/form-data" && (!boundary || type.starts_with("multipart/")))
    return std::nullopt;
  if (!boundary || boundary->empty() || boundary->size() > longest_boundary)
    refuse_form("Content-Type has no valid boundary; send a raw file as application/octet-stream");
  return boundary;
}

std::string multipart_decoder::feed(std::string_view bytes) {
  pending_ += bytes;
  std::string_view rest = pending_;
  std::string out;
  while (state_ != state::done && (state_ == state::headers ? read_headers(rest) : read_content(rest, out))) {
  }
  pending_ = state_ == state::done ? std::string() : std::string(rest);
  overhead_ = overhead_ + bytes.size() - out.size();
  if (overhead_ > most_form_overhead)
    refuse_form("more than 1 MiB is outside the part named file");
  return out;
}

bool multipart_decoder::read_content(std::string_view& rest, std::string& out) {
  const auto pass = [&](std::size_t count) {
    if (state_ == state::file)
      out += rest.substr(0, count);
    rest.remove_prefix(count);
  };
  // Bytes that may be the start of a delimiter wait for the next call.
  pass(std::min(rest.find(delimiter_), rest.size() - std::min(rest.size(), delimiter_.size())));
  if (rest.size() < delimiter_.size() + 2)
    return false;
  const auto after = rest.substr(delimiter_.size(), 2);
  if (after == "--") {
    state_ = state::done;
  } else if (util::trim(after).empty()) {
    rest.remove_prefix(delimiter_.size());
    state_ = state::headers;
  } else { // a line that only begins like the delimiter
    pass(delimiter_.size());
  }
  return true;
}

bool multipart_decoder::read_headers(std::string_view& rest) {
  constexpr std::string_view blank_line = "\r\n\r\n";
  const auto end = rest.find(blank_line);
  if (std::min(end, rest.size()) > longest_part_headers)
    refuse_form("the headers of a part are longer than 16 KiB");
  if (end == std::string_view::npos)
    return false;
  const auto headers = util::to_lower(rest.substr(0, end));
  rest.remove_prefix(end + blank_line.size());
  const auto disposition = part_header(headers, "content-disposition");
  const auto name = header_parameter(disposition, "name");
  if (name == "explode")
    refuse_form("explode belongs in the URL, as ?explode=true");
  state_ = name == "file" || header_parameter(disposition, "filename") ? state::file : state::other_part;
  if (state_ != state::file)
    return true;
  if (has_file_)
    refuse_form("it has more than one file; send one request for each");
  has_file_ = true;
  const auto encoding = part_header(headers, "content-transfer-encoding");
  if (!encoding.empty() && encoding != "binary" && encoding != "8bit" && encoding != "7bit")
    refuse_form("Content-Transfer-Encoding is not supported");
  return true;
}

void multipart_decoder::finish() const {
  if (state_ != state::done)
    refuse_form("the closing boundary is missing");
  if (!has_file_)
    refuse_form("it has no part named file");
}

} // namespace holdfast::api
