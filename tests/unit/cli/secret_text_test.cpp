// Secrets among comments, and names in printed commands.
#include "util/secret_line.hpp"
#include "util/shell_word.hpp"
#include "util/text_input.hpp"

#include <doctest/doctest.h>

#include <array>
#include <cstdio>
#include <memory>

namespace holdfast::util::secret_text_test {

TEST_CASE("input: a secret is found among comments") {
  for (const std::string text :
       {"s3cret", "s3cret\n\n# note\n#note\n; note\n", "# Ansible managed\ns3cret\n",
        "#Ansible managed\r\ns3cret", "Ansible managed\ns3cret", "#\n# site 1\n#\n\ns3cret\n",
        "\xef\xbb\xbf; site 1\ns3cret", "  // site 1\ns3cret", "/*\n * site 1\n */\ns3cret",
        "<!--\n - site 1\n-->\ns3cret", "---\ns3cret\n"}) {
    CAPTURE(text);
    const auto found = find_secret(text, "it");
    CHECK(found.text == "s3cret");
    CHECK(found.warning.empty());
    CHECK(header_line(text, "it").empty() == text.starts_with("s3cret"));
  }
}

TEST_CASE("input: a secret may look like a comment") {
  for (const std::string secret :
       {"#hunter2", "//Zm9v+A==", ";x", "########", "#1 in the world", " two words "}) {
    CAPTURE(secret);
    CHECK(find_secret(secret + "\n", "it").text == secret);
  }
  CHECK(find_secret("#hunter2\n# note\n", "it").text == "#hunter2");
  for (const auto* doubtful : {"#1 in the world\n", "s3cret # since May\n"})
    CHECK(find_secret(doubtful, "it").warning.ends_with("it seems to have a comment"));
}

TEST_CASE("input: notes below a secret give a warning") {
  for (const std::string secret : {"s3cret", "correct horse battery"}) {
    const auto found = find_secret(secret + "\nurl: example.org\n", "it");
    CHECK(found.text == secret);
    CHECK(found.warning.starts_with("it: line 1 is the secret, and line 2 is ignored"));
    CHECK(find_secret("# note\n" + secret + "\nurl: example.org\n", "it").text == secret);
  }
}

TEST_CASE("input: a header is never the secret") {
  for (const std::string text :
       {"# Ansible managed\n", "####\n# site 1\n####\n\n", "This file is managed by Puppet", "#site\ns3cret",
        "The secret of site 1\ns3cret", "[cluster]\ns3cret", "password\ns3cret", "secret:\n  s3cret",
        "$ANSIBLE_VAULT;1.1;AES256\n6162\n", "# old and new\none\ns3cret", "#Secret of site 1\n\n",
        "# note\n#old-password\n\n", "# note\n\nurl: example.org\n"}) {
    CAPTURE(text);
    CHECK_THROWS_AS((void)find_secret(text, "it"), input_error);
    CHECK(header_line(text, "it") == text.substr(0, text.find('\n')));
  }
}

TEST_CASE("a shell reads a quoted word as the text") {
  std::string every_byte;
  for (int byte = 1; byte < 256; ++byte)
    every_byte += static_cast<char>(byte);
  for (const std::string& text :
       {std::string(), std::string("ops team"), std::string("it's $(x) `y` \\ \"*\" ~"), std::string("a=b"),
        std::string("{a,b}"), std::string("a\n7'\\"), every_byte}) {
    const auto script = "printf '[%s]' " + shell_word(text);
    // NOLINTNEXTLINE(cert-env33-c): the shell is the oracle
    const std::unique_ptr<std::FILE, int (*)(std::FILE*)> shell(
        ::popen(("bash -c " + shell_quoted(script)).c_str(), "r"), ::pclose);
    std::array<char, 512> printed{};
    CHECK(std::string(printed.data(), std::fread(printed.data(), 1, printed.size(), shell.get())) ==
          "[" + text + "]");
  }
  CHECK(shell_word("https://10.0.0.1:8092/a_b-c") == "https://10.0.0.1:8092/a_b-c");
  CHECK(shell_operand("-x y") == "-- '-x y'");
}

} // namespace holdfast::util::secret_text_test
