#include "cli/client.hpp"

#include "admin/commands/harm.hpp"
#include "base/fmt.hpp"
#include "base/os/unix_socket_file.hpp"
#include "base/platform.hpp"
#include "base/utf8.hpp"
#include "cli/terminal.hpp"
#include "outbound/http_message.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

namespace tandemq {
namespace {

constexpr uid_t kOverflowId = 65534;  // The user and group that own nothing.
constexpr Milliseconds kLiveTimeout = Days(3650);
constexpr std::size_t kAdminReadBytes = 64U << 10U;

std::string path_of(std::string_view command) {
  std::string path = "/v1/" + std::string(command);
  std::replace(path.begin(), path.end(), ' ', '/');
  return path;
}

Error no_broker(const std::string& socket_path) {
  std::string text = fmt::format("cannot connect to a broker on '{}'", socket_path);
  if (access(socket_path.c_str(), W_OK) != 0) {
    text += std::string(": ") + std::strerror(errno);
    if (errno == EACCES)
      text += in_container() ? ". Run as the user of the broker"
                             : ". Run as root, or as a member of the group of the socket";
  } else {
    text += ": no broker responds there";
  }
  text +=
      ". Is tandemqd running? --socket=PATH or TANDEMQ_SOCKET names another socket, as "
      "admin.socket does for the broker.";
  return {std::move(text), Error::Cause::no_broker};
}

Error error_of_response(int status, bool needs_force, const std::string& body) {
  constexpr int kBadRequest = 400;
  constexpr int kNotFound = 404;
  const Result<Json> reply = parse_json(body);
  const bool has_error = reply && reply->is_object() && reply->contains("error");
  std::string text = has_error ? (*reply)["error"].get<std::string>()
                               : fmt::format("The broker responded with HTTP status {}.", status);
  if (needs_force) return {std::move(text), Error::Cause::needs_force};
  const bool usage = status == kBadRequest || status == kNotFound;
  return {std::move(text), usage ? Error::Cause::usage : Error::Cause::other};
}

// Passes each complete line of `text` to the reader and removes it. Returns false if the reader
// cancels.
bool pass_lines(std::string& text, const AdminClient::LineReader& read_line) {
  std::size_t begin = 0;
  bool keep_reading = true;
  for (std::size_t end = text.find('\n'); keep_reading && end != std::string::npos;
       end = text.find('\n', begin)) {
    keep_reading = read_line(std::string_view(text).substr(begin, end - begin));
    begin = end + 1;
  }
  text.erase(0, begin);
  return keep_reading;
}

// Sends as much as the broker accepts. A broker that refuses a request early still responds to it.
void send_admin_request(const Descriptor& socket, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t count = ::send(socket.number(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (count < 0 && errno != EINTR) return;
    if (count > 0) bytes.remove_prefix(static_cast<std::size_t>(count));
  }
}

}  // namespace

Result<void> AdminClient::run(std::string_view command, const Json& arguments, bool live,
                              const LineReader& read_line) const {
  const ByteReader read_bytes = [&](std::string& unread) { return pass_lines(unread, read_line); };
  auto done = send(command, arguments, live, read_bytes);
  if (done || !confirms_ || done.error().cause != Error::Cause::needs_force) return done;
  const std::string& refusal = done.error().text;
  if (!user_confirms(refusal.substr(0, refusal.rfind(kForceAdvice)) + "Go ahead?"))
    return failure("Nothing was changed.");
  Json forced = arguments;
  forced["force"] = true;
  return send(command, forced, live, read_bytes);
}

Result<void> AdminClient::send(std::string_view command, const Json& arguments, bool live,
                               const ByteReader& read_bytes) const {
  constexpr int kHttpOk = 200;
  static const std::string person = sanitize(login_name());
  const HttpRequest request{.path = path_of(command), .body = json_text(arguments), .from = person};
  const Descriptor socket = connect_unix_socket(socket_path_, live ? kLiveTimeout : timeout_);
  if (!socket) return tl::unexpected(no_broker(socket_path_));
  send_admin_request(socket, http_text(request, "localhost", ""));
  HttpResponseParser response;
  int status = 0;
  std::string buffer(kAdminReadBytes, '\0');
  std::string body;
  while (!response.is_complete()) {
    const ssize_t count = ::recv(socket.number(), buffer.data(), buffer.size(), 0);
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) break;
    const auto parsed =
        response.put({buffer.data(), static_cast<std::size_t>(count)}, count == 0, body);
    if (response.head() != nullptr) status = response.head()->status;
    if (status == kHttpOk && !read_bytes(body)) return {};
    if (!parsed) break;
  }
  if (status != 0 && status != kHttpOk) {
    const bool needs_force = !response.head()->field(kNeedsForceHeader).empty();
    return tl::unexpected(error_of_response(status, needs_force, body));
  }
  if (response.is_complete()) return {};
  if (status == 0)
    return failure(
        fmt::format("the broker on '{}' does not respond. It may be stopping, or reading its data "
                    "for a new role. Try again; {} shows what it is doing.",
                    socket_path_, advice_for(Advice::activity_command)),
        Error::Cause::no_broker);
  return failure("The broker closed the connection before its response was complete.");
}

Result<Json> AdminClient::ask(std::string_view command, const Json& arguments) const {
  Json reply;
  const auto done = run(command, arguments, false, [&](std::string_view line) {
    if (Result<Json> value = parse_json(line)) reply = std::move(*value);
    return true;
  });
  if (!done) return tl::unexpected(done.error());
  return reply;
}

Result<std::vector<Json>> AdminClient::ask_rows(std::string_view command,
                                                const Json& arguments) const {
  std::vector<Json> rows;
  std::string error;
  const auto done = run(command, arguments, false, [&](std::string_view line) {
    Result<Json> row = parse_json(line);
    error = row && row->is_object() ? text_of(*row, "error") : "The broker sent no JSON object.";
    if (error.empty()) rows.push_back(std::move(*row));
    return error.empty();
  });
  if (!error.empty()) return failure(error);
  return done.map([&] { return std::move(rows); });
}

// The owner of the directory can replace the socket at any time. In a directory such as /tmp, a
// broker could delete its socket after it has responded, and must not be taken for root then.
UnixUser AdminClient::broker_user() const {
  for (const std::string& path : {socket_path_, parent_directory(socket_path_)})
    if (UnixUser user = owner_of(path); user.uid != 0) return user;
  struct stat status = {};
  const bool is_roots = ::lstat(socket_path_.c_str(), &status) == 0 && status.st_uid == 0;
  return is_roots ? UnixUser() : UnixUser{kOverflowId, kOverflowId};
}

}  // namespace tandemq
