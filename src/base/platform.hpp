// Platform says where the process runs, so that a message can give advice that works there. A
// message never names systemd or a container runtime itself: it asks for an Advice, which is a row
// of the table in platform.cpp. main() sets the platform once (base/os/platform_detection.hpp);
// afterwards any thread may read it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace tandemq {

enum class Platform : std::uint8_t {
  host,       // A machine, normally with systemd.
  container,  // Docker or Podman.
  kubernetes,
};

// Returns the platform of this process, which is `host` until set_platform() is called.
Platform platform();
// Sets the platform. Call it before any thread starts.
void set_platform(Platform detected);
// Returns whether the process runs in a container, also in one of Kubernetes.
inline bool in_container() {
  return platform() != Platform::host;
}
std::string_view platform_name(Platform one);

// Each comment shows the form of the text, as it reads on a host.
enum class Advice : std::uint8_t {
  start_broker,         // "Start it with ...; ... shows why it stopped."
  start_command,        // "systemctl start tandemq"
  stop_command,         // "systemctl stop tandemq"
  start_peer,           // "Check the other machine, and start it there with ..."
  disable_broker,       // "'systemctl disable tandemq'"
  activity_command,     // "'systemctl status tandemq'"
  doctor_command,       // "'sudo tandemqctl doctor'"
  start_keepalived,     // "'systemctl enable --now keepalived'"
  restart_keepalived,   // "'systemctl restart keepalived'"
  restart_vip_service,  // "run 'systemctl restart tandemq-vip'"
  check_vip_service,    // "Run 'systemctl status tandemq-vip'"
  make_role_directory,  // "make it and give it to the user of tandemqd"
  give_data_dir,        // "give it to this user"
  file_limit,           // "LimitNOFILE of the service"
  sysctl_place,         // "in /etc/sysctl.d"
  grant_net_raw,        // "add it to AmbientCapabilities ..."
  allow_ping,           // "allow its group with ..."
  count,
};

// Returns the advice for the platform of this process.
std::string advice_for(Advice advice);

}  // namespace tandemq
