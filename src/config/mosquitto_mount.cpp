#include "config/mosquitto_mount.hpp"

#include "base/fmt.hpp"
#include "base/os/files.hpp"
#include "base/platform.hpp"

#include <optional>

namespace tandemq {
namespace {

// Returns the options that `import mosquitto` needs, or nothing if no import is due.
std::optional<std::string> options_of_due_import() {
  if (!in_container() || !is_missing(kMountedTranslation)) return std::nullopt;
  if (has_mounted_mosquitto_conf()) return "";
  for (const std::string directory : {"/mosquitto/config/", "/mosquitto/"})
    for (const std::string& name : list_directory(directory).value_or(FileNames()))
      if (name.ends_with(".conf"))
        return fmt::format(" --conf={}{} --out={}", directory, name, kMountedTranslation);
  if (!is_missing(std::string("/var/lib/tandemq") + kImportedDatabasesFile)) return std::nullopt;
  for (const char* path : {"/mosquitto/data/mosquitto.db", "/mosquitto/data/mosquitto.sqlite3"})
    if (!is_missing(path)) return fmt::format(" --db={}", path);
  return std::nullopt;
}

}  // namespace

bool has_mounted_mosquitto_conf() {
  return in_container() && !is_missing(kMountedMosquittoConf);
}

std::string mosquitto_mount_advice() {
  const auto options = options_of_due_import();
  if (!options) return {};
  const std::string example =
      platform() == Platform::kubernetes
          ? "Use a Job for a single broker. For a pair, see docs/guides/mosquitto.md"
          : "With Compose: docker compose run --rm --entrypoint tandemqctl SERVICE import "
            "mosquitto" +
                *options;
  return fmt::format(
      "/mosquitto has files of Mosquitto that have not been imported. Stop Mosquitto, give this "
      "container a lasting volume at /var/lib/tandemq, and run 'tandemqctl import mosquitto{}' "
      "once with the same image and volumes. {}",
      *options, example);
}

}  // namespace tandemq
