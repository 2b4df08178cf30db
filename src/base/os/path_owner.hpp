// Lets root work on files that the daemon's user controls or names, with only that user's rights. A
// symbolic link or a forged name then cannot lead anywhere that the user could not reach, and new
// files belong to the user. Nothing here has any effect unless root started the process. Any
// thread.
#pragma once

#include "base/os/descriptor.hpp"
#include "base/result.hpp"

#include <string>
#include <vector>

#include <sys/types.h>

namespace tandemq {

// The credentials of a user. The default value is root.
struct UnixUser {
  uid_t uid = 0;
  gid_t gid = 0;
  std::vector<gid_t> groups = {};  // Supplementary groups.
};

// Gives the calling thread the rights of a user until the end of the scope. Threads that it starts
// meanwhile keep these rights. Scopes may be nested. If the kernel refuses, the process exits with
// a message and status 1: it must not continue as root.
class ActingAs {
 public:
  explicit ActingAs(const UnixUser& user);
  ~ActingAs();
  ActingAs(const ActingAs&) = delete;
  ActingAs& operator=(const ActingAs&) = delete;

 private:
  UnixUser before_;
  bool switched_ = false;
};

// Switches the process to the user permanently. Call it before any thread starts. If the kernel
// refuses, the process exits.
void become(const UnixUser& user);

// A path, resolved once without following a link of another user, and held open.
class OwnedPath {
 public:
  explicit OwnedPath(std::string path);

  // Returns the owner of the file; of the first link that another user has put in the path; or of
  // the nearest parent if the file is missing. A directory of root that the group of a user may
  // write to counts as that user's. A thread that is not root gets its own user.
  [[nodiscard]] const UnixUser& owner() const { return owner_; }
  // Returns a path to the file for a thread that acts as owner(). It also works below a directory
  // that the owner may not enter, such as /root.
  [[nodiscard]] std::string for_owner() const;
  // Returns a path to the file that no other user can redirect. Fails if the original path has a
  // link of another user, or if another user can change it and the file is missing.
  [[nodiscard]] Result<std::string> for_root() const;
  // Returns `message` with the result of for_owner() or for_root() replaced by the original path.
  [[nodiscard]] std::string with_original_path(std::string message) const;

 private:
  void resolve();
  [[nodiscard]] std::string pinned() const;

  const std::string path_;
  UnixUser owner_;
  Descriptor descriptor_;       // The last component that was resolved.
  std::string rest_;            // The components after it, each with a leading slash.
  bool is_exposed_ = false;     // Another user can change a part of the path.
  bool has_user_link_ = false;  // rest_ begins with a link of another user.
};

inline UnixUser owner_of(const std::string& path) {
  return OwnedPath(path).owner();
}

// Returns the directory that holds `path`; "." for a bare name.
std::string parent_directory(const std::string& path);

}  // namespace tandemq
