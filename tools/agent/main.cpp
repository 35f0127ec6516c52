// holdfast-agent: `holdfast agent` as one static file, for systems that have nothing else installed.
#include "tools/agent/commands.hpp"
#include "tools/agent/host.hpp"

#include <CLI/CLI.hpp>
#include <openssl/crypto.h>

#include <nss.h>

#include <iostream>

namespace {

int run(int argc, char** argv) {
  // The host's name service modules and OpenSSL providers are shared objects, which a static program cannot load safely.
  __nss_configure_lookup("hosts", "files dns");
  OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, nullptr);
  CLI::App app("Runs the jobs of a machine for a Holdfast cluster", "holdfast-agent");
  app.set_version_flag("--version", "holdfast-agent " HOLDFAST_VERSION);
  holdfast::agent::server_options server;
  std::vector<std::string> further_endpoints;
  app.add_option("-E,--endpoint", server.endpoints, "the cluster's URL")
      ->envname("RS_ENDPOINT")
      ->delimiter(',')
      ->allow_extra_args(false);
  app.add_option("--endpoints", further_endpoints)
      ->envname("RS_ENDPOINTS")
      ->delimiter(' ')
      ->allow_extra_args(false)
      ->group("");
  app.add_option("-T,--token", server.token, "the machine's token")->envname("RS_TOKEN");
  app.add_option("--ca", server.trust.ca_file, "verify the server against the certificates in this PEM file")
      ->envname("RS_CA");
  int status = 0;
  const auto given_server = [&] {
    if (server.endpoints.empty())
      server.endpoints = further_endpoints;
    return server;
  };
  holdfast::agent::add_commands(app,
                                {.server = given_server,
                                 .print_line = [](const std::string& line) { std::cout << line << '\n'; },
                                 .set_exit_status = [&status](int value) { status = value; },
                                 .standalone = true});
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : 1;
  }
  return status;
}

} // namespace

int main(int argc, char** argv) {
  try {
    return run(argc, argv);
  } catch (const std::exception& error) {
    std::cerr << "Error: " << error.what() << '\n';
    return 1;
  }
}
