// pushed_folder: data.dir/shared, which holds what `tandemqctl pair push` has copied to this node.
// It has two folders, a and b. The link `now` names the one in force, so that all files change at
// the same moment, and the paths in the settings stay the same. config/files reads it.
// Plain functions; core thread.
#pragma once

#include "base/result.hpp"
#include "config/pushed_settings.hpp"

#include <functional>
#include <string>
#include <vector>

namespace tandemq {

// Fails if a setting in `pushed` names a path on this machine: a file that was not sent with it, or
// a unix socket. pushed_files() never does that.
Result<void> check_pushed(const PushedFiles& pushed);

// `check` gets the name of the new folder in data.dir. If it refuses, nothing has changed.
Result<void> replace_pushed(const std::string& data_dir, const PushedFiles& files,
                            const std::function<Result<void>(const std::string& folder)>& check);

// Forgets the settings whose own value has changed. So the pushed value does not return when that
// change is undone. See still_kept() for files. Returns a sentence for each file that was changed
// here and has replaced a pushed one: it lacks what was new in that.
Result<std::vector<std::string>> forget_replaced(const std::string& data_dir, const Config& own);

}  // namespace tandemq
