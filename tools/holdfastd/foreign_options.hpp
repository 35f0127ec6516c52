// Options of dr-provision for services that are not here. Its unit files carry them, so they are taken, do nothing, and are
// named in one warning.
// Requirements: B-09, B-10.
#pragma once

namespace holdfast::daemon {

struct foreign_option {
  const char* flag;
  const char* environment;
  bool takes_value;
};

inline constexpr foreign_option foreign_options[] = {
    {"--backend", "RS_BACKEND_TYPE", true},
    {"--binl-port", "RS_BINL_PORT", true},
    {"--create-self", "RS_CREATE_SELF", false},
    {"--dhcp-port", "RS_DHCP_PORT", true},
    {"--disable-dhcp", "RS_DISABLE_DHCP", false},
    {"--disable-provisioner", "RS_DISABLE_PROVISIONER", false},
    {"--disable-pxe", "RS_DISABLE_BINL", false},
    {"--disable-tftp", "RS_DISABLE_TFTP_SERVER", false},
    {"--exit-on-change", "RS_EXIT_ON_CHANGE", false},
    {"--fake-pinger", "RS_FAKE_PINGER", false},
    {"--force-static", "RS_FORCE_STATIC", false},
    {"--local-ui", "RS_LOCAL_UI", true},
    {"--plugin-comm-root", "RS_PLUGIN_COMM_ROOT", true},
    {"--start-runner", "RS_START_RUNNER", false},
    {"--static-port", "RS_STATIC_PORT", true},
    {"--static-secure-port", "RS_STATIC_SECURE_PORT", true},
    {"--tftp-port", "RS_TFTP_PORT", true},
    {"--tls-cipher-list", "RS_TLS_CIPHER_LIST", true},
    {"--ui-url", "RS_UI_URL", true},
};

} // namespace holdfast::daemon
