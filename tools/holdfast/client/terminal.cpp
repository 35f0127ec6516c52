#include "tools/holdfast/client/terminal.hpp"

#include "tools/holdfast/client/document.hpp"
#include "util/text_input.hpp"

#include <openssl/crypto.h>
#include <openssl/evp.h>

#include <array>
#include <iostream>
#include <unistd.h>

namespace holdfast::cli {

namespace {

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
    std::string line;
    if (!std::getline(std::cin, line))
      throw failure{"standard input ended before a password was read"};
    if (line.starts_with("\xfe\xff") && !std::cin.eof()) // half of the line break of big-endian UTF-16
      line += '\n';
    return util::decode_secret(line, "standard input");
  }
  if (!argument.empty())
    return argument;
  if (!who.ask)
    throw failure{
        "no password given and no terminal to prompt at: pass - and send the password on standard input"};
  return who.ask(prompt, is_new);
}

} // namespace holdfast::cli
