#include "tools/client/terminal.hpp"

#include "tools/client/documents/document.hpp"
#include "util/comment_lines.hpp"
#include "util/secret_line.hpp"
#include "util/text_input.hpp"
#include "util/values.hpp"

#include <openssl/crypto.h>
#include <openssl/evp.h>

#include <array>
#include <cstdio>
#include <iostream>
#include <poll.h>
#include <unistd.h>

namespace holdfast::cli {

namespace {

constexpr std::size_t longest_password_input = std::size_t{64} << 10;

std::string ask_for(const std::string& prompt, bool twice) {
  constexpr int longest = 1024;          // the server takes no more
  std::array<char, longest + 1> typed{}; // OpenSSL writes a zero behind what it was allowed
  const int failed = EVP_read_pw_string(typed.data(), longest, prompt.c_str(), twice ? 1 : 0);
  const std::string out{typed.data()};
  OPENSSL_cleanse(typed.data(), typed.size());
  if (failed != 0)
    throw failure{
        twice ? "no password: the input was empty or longer than 1,024 bytes, or the two entries differ"
              : "no password: the input was empty or longer than 1,024 bytes"};
  return out;
}

/// Standard input up to the end of the first line that is no comment. Another password or an object may follow it.
std::string read_through_first_secret() {
  std::string bytes;
  for (std::string line; bytes.size() < longest_password_input && std::getline(std::cin, line);) {
    bytes += line + (std::cin.eof() ? "" : "\n");
    if (bytes.starts_with("\xff\xfe") && std::cin.peek() == 0) // the other half of a line end in UTF-16
      bytes += static_cast<char>(std::cin.get());
    const auto text = util::decode_text(bytes, "standard input");
    if (text == "\n" || !util::trim(util::without_comment_lines(text, util::is_comment_line)).empty())
      break;
  }
  if (bytes.empty())
    throw failure{"standard input ended before a password was read"};
  return bytes;
}

/// The rest of a file, which stays unread for the next command, or of a pipe that its writer has closed.
std::string finished_input() {
  constexpr int wait_ms = 100;
  const auto position = std::ftell(stdin);
  pollfd hangup{STDIN_FILENO, 0, 0};
  if (position < 0 && ::poll(&hangup, 1, wait_ms) != 1)
    return {};
  std::string rest(longest_password_input, '\0');
  rest.resize(std::fread(rest.data(), 1, rest.size(), stdin));
  if (position >= 0)
    static_cast<void>(std::fseek(stdin, position, SEEK_SET));
  return rest;
}

} // namespace

person at_terminal(std::ostream& err) {
  person out;
  out.tell = [&err](const std::string& line) { err << "holdfast: " << line << std::endl; };
  if (::isatty(STDERR_FILENO) != 1)
    return out;
  // ECMA-48 EL: what stood in the line is erased.
  out.tell = [&err](const std::string& line) { err << "\r\x1b[Kholdfast: " << line << std::endl; };
  out.show = [&err](const std::string& line) { err << "\r" << line << "\x1b[K" << std::flush; };
  if (::isatty(STDIN_FILENO) == 1)
    out.ask = ask_for;
  return out;
}

std::string password_from(const std::string& argument, const person& who, const std::string& prompt,
                          bool is_new) {
  if (argument == "-" && ::isatty(STDIN_FILENO) == 1)
    return ask_for(prompt, false);
  if (argument == "-") {
    auto bytes = read_through_first_secret();
    if (is_new) // a header must not become a password
      bytes += finished_input();
    auto found = util::find_secret(bytes, "standard input");
    if (!found.warning.empty())
      who.tell("warning: " + found.warning);
    return std::move(found.text);
  }
  if (!argument.empty())
    return argument;
  if (!who.ask)
    throw failure{
        "no password given and no terminal to prompt at: pass - and send the password on standard input"};
  return who.ask(prompt, is_new);
}

} // namespace holdfast::cli
