// Recognises a container that has the volumes of Mosquitto's image, because only its image was
// swapped. The functions block on the disk; any thread.
#pragma once

#include <string>

namespace tandemq {

inline constexpr const char* kMountedMosquittoConf = "/mosquitto/config/mosquitto.conf";
// The translation is in the data volume, which is the only place that outlasts a container.
inline constexpr const char* kMountedTranslation = "/var/lib/tandemq/conf.d/60-mosquitto.conf";
// The file in data.dir that lists the imported databases.
inline constexpr const char* kImportedDatabasesFile = "/mosquitto-imports.json";

// Returns whether this process runs in a container that has kMountedMosquittoConf.
bool has_mounted_mosquitto_conf();

// Returns the instruction for importing the mounted files. Returns "" if there are none, or if they
// have been imported.
std::string mosquitto_mount_advice();

}  // namespace tandemq
