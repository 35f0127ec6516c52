#include "util/text_input.hpp"

#include "util/secret_line.hpp"
#include "util/unicode.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <memory>
#include <system_error>

namespace holdfast::util {

namespace {

std::string from_utf16(std::string_view bytes, bool big_endian, std::string_view source) {
  std::string out;
  const auto require = [&](bool valid) {
    if (!valid)
      throw input_error(locate_offset(source, out, out.size()) + ": invalid UTF-16; save it as UTF-8");
  };
  const auto take_unit = [&]() -> char32_t {
    require(bytes.size() >= 2);
    const char32_t high = static_cast<unsigned char>(bytes[big_endian ? 0 : 1]);
    const char32_t low = static_cast<unsigned char>(bytes[big_endian ? 1 : 0]);
    bytes.remove_prefix(2);
    return high << 8U | low;
  };
  while (!bytes.empty()) {
    auto code_point = take_unit();
    if (code_point >= 0xd800 && code_point <= 0xdfff) {
      const auto second = take_unit();
      require(code_point < 0xdc00 && second >= 0xdc00 && second <= 0xdfff);
      code_point = 0x10000 + ((code_point - 0xd800) << 10U) + (second - 0xdc00);
    }
    out += encode_utf8(code_point);
  }
  return out;
}

} // namespace

std::string read_file(const std::string& path, std::size_t limit) {
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(path.c_str(), "rbe"), std::fclose);
  std::string out;
  std::array<char, 16384> buffer{};
  for (auto count = buffer.size(); file && count == buffer.size();) {
    count = std::fread(buffer.data(), 1, buffer.size(), file.get());
    if (count > limit - out.size())
      throw input_error("cannot read " + path + ": it is longer than " + std::to_string(limit) + " bytes");
    out.append(buffer.data(), count);
  }
  if (!file || std::ferror(file.get()) != 0) {
    const auto cause = std::generic_category().message(errno);
    throw input_error("cannot read " + path + ": " + cause);
  }
  return out;
}

std::string decode_text(std::string_view bytes, std::string_view source) {
  std::string converted;
  if (bytes.starts_with("\xff\xfe") || bytes.starts_with("\xfe\xff")) {
    converted = from_utf16(bytes.substr(2), bytes.front() == '\xfe', source);
    bytes = converted;
  }
  while (bytes.starts_with("\xef\xbb\xbf"))
    bytes.remove_prefix(3);
  if (const auto nul = bytes.find('\0'); nul != std::string_view::npos)
    throw input_error(locate_offset(source, bytes, nul) + ": contains a NUL byte; save it as UTF-8 text");
  std::string out;
  out.reserve(bytes.size());
  for (auto end = bytes.find('\r'); end != std::string_view::npos; end = bytes.find('\r')) {
    out += bytes.substr(0, end);
    bytes.remove_prefix(end + 1);
    if (!bytes.starts_with('\n'))
      out += '\n';
  }
  out += bytes;
  return out;
}

std::string decode_secret(std::string_view bytes, std::string_view source) {
  return find_secret(bytes, source).text;
}

std::string locate_offset(std::string_view source, std::string_view text, std::size_t offset) {
  return std::string(source) + ", line " +
         std::to_string(1 + std::ranges::count(text.substr(0, offset), '\n'));
}

} // namespace holdfast::util
