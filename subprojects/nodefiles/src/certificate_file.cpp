#include "nodefiles/certificate_file.hpp"

namespace holdfast::cluster {

namespace {

constexpr const char* certificate_name = "certificate.json";
constexpr std::size_t certificate_file_limit = std::size_t{1} << 20;

} // namespace

io_error save_certificate(wal::file_system& files, const std::string& root,
                          const msg::certificate_record& record) {
  return write_atomically(files, root + "/raft", certificate_name, to_json(record));
}

msg::certificate_record load_certificate(wal::file_system& files, const std::string& root) {
  io_error error;
  const auto text = read_state_file(files, root + "/raft/" + certificate_name, certificate_file_limit, error);
  msg::certificate_record out;
  return text && msg::parse_record(*text, out) ? out : msg::certificate_record{};
}

} // namespace holdfast::cluster
