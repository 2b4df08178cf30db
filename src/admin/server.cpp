#include "admin/server.hpp"

#include "admin/command_calls.hpp"
#include "admin/http_connection.hpp"
#include "base/ensure.hpp"

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <cstring>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>

#include <httplib.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

namespace tandemq {
namespace {

constexpr std::size_t kThreads = 16;             // A stream holds one as long as it runs,
constexpr int kStreamsMax = 12;                  // so that some are always left for the others.
constexpr std::size_t kRequestMax = 64U << 20U;  // Bytes; a payload in base64 is the largest part.
constexpr std::size_t kHeadersMax = 64U << 10U;
constexpr std::chrono::seconds kHeadersPatience{5};
constexpr mode_t kSocketMode = 0660;
constexpr int kBacklog = 128;  // The library's own is 5, and beyond it connect() fails at once.
constexpr int kAcceptPause_ms = 100;  // After accept() has failed, as for want of files or memory.
constexpr int kAnyPort = 1;  // A unix socket has none, but the library wants one that is not zero.

std::string errno_text(const std::string& what) {
  return what + ": " + std::strerror(errno) + ".";
}

// True if a process answers on the socket.
bool is_alive(const std::string& path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  const int probe = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (probe < 0) return false;
  const bool alive =
      connect(probe, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
  close(probe);
  return alive;
}

// Leaves the path free, or says why not.
Result<void> clear_way(const std::string& path) {
  struct stat status = {};
  if (path.size() >= sizeof(sockaddr_un::sun_path))
    return failure("admin.socket = '" + path + "': a unix socket's path has at most " +
                   std::to_string(sizeof(sockaddr_un::sun_path) - 1) + " bytes.");
  if (lstat(path.c_str(), &status) != 0) return {};
  if (!S_ISSOCK(status.st_mode))
    return failure("admin.socket = '" + path + "': there is a file that is not a socket.");
  if (is_alive(path))
    return failure("admin.socket = '" + path + "': another process listens on it.");
  if (unlink(path.c_str()) != 0) return failure(errno_text("Cannot remove '" + path + "'"));
  return {};
}

void fail(httplib::Response& response, int status, const std::string& why) {
  answer_json(response, status, Json{{"error", why}});
}

// The library's own stream does not give the user at the other end.
class AdminConnection : public HttpConnection {
 public:
  AdminConnection(int socket, const Terms& terms) : HttpConnection(socket, terms) {
    socklen_t size = sizeof peer_;
    known_ = getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &peer_, &size) == 0;
  }

  // The library puts them into the request.
  void get_remote_ip_and_port(std::string& ip, int& port) const override {
    ip = known_ ? std::to_string(peer_.uid) : "";
    port = peer_.pid;
  }

 private:
  ucred peer_{};
  bool known_ = false;
};

std::optional<SocketPeer> peer_of(const httplib::Request& request) {
  SocketPeer peer;
  const std::string& uid = request.remote_addr;
  if (std::from_chars(uid.data(), uid.data() + uid.size(), peer.uid).ec != std::errc())
    return std::nullopt;
  peer.pid = request.remote_port;
  return peer;
}

}  // namespace

struct AdminServer::Http : HttpEngine {
  Http(CommandCalls& calls_, const std::atomic<bool>& stopping_)
      : calls(calls_), stopping(stopping_) {}

  // The library's own loop gives up at most errors of accept().
  void run();
  void serve(int socket);
  void set_up();

  CommandCalls& calls;
  const std::atomic<bool>& stopping;
  std::atomic<std::size_t> waiting{0};  // There is no timeout here.
  int listening = -1;
  std::thread thread;
};

void AdminServer::Http::run() {
  httplib::ThreadPool pool(kThreads);
  while (!stopping) {
    const int client = accept4(listening, nullptr, nullptr, SOCK_CLOEXEC);
    if (client >= 0) {
      pool.enqueue([this, client] { serve(client); });
    } else if (!stopping) {
      poll(nullptr, 0, kAcceptPause_ms);
    }
  }
  pool.shutdown();
}

void AdminServer::Http::serve(int socket) {
  AdminConnection connection(socket,
                             {kRequestMax + kHeadersMax, kHeadersPatience, waiting, stopping});
  answer_request(connection, [&](httplib::Request&) { connection.lift_patience(); });
}

void AdminServer::Http::set_up() {
  set_address_family(AF_UNIX);
  // The socket is born with its mode, so that there is no moment in which others may connect.
  set_socket_options([this](int socket) {
    fchmod(socket, kSocketMode);
    listening = socket;
  });
  set_keep_alive_max_count(1);  // A connection that waits would hold a thread.
  set_payload_max_length(kRequestMax);
  Post("/v1/.*", [this](const httplib::Request& request, httplib::Response& response) {
    AdminCall call;
    call.peer = peer_of(request);
    calls.answer(request, response, std::move(call));
  });
  set_exception_handler(
      [](const httplib::Request&, httplib::Response& response, std::exception_ptr) {
        fail(response, 500, "The command failed: out of memory, or a bug in the broker.");
      });
  set_error_handler([](const httplib::Request&, httplib::Response& response) {
    if (response.body.empty())
      fail(response, response.status, "Commands are sent as POST /v1/COMMAND.");
  });
}

AdminServer::AdminServer(std::string socket_path, CommandHandlers handlers, CallReport report)
    : socket_path_(std::move(socket_path)),
      calls_(std::make_unique<CommandCalls>(std::move(handlers), std::move(report),
                                            CommandCalls::Terms{kStreamsMax, stopping_, fail})) {}

AdminServer::~AdminServer() {
  stop();
}

Result<void> AdminServer::start() {
  ENSURE(http_ == nullptr, "a server is started once");
  if (auto cleared = clear_way(socket_path_); !cleared) return cleared;
  auto http = std::make_unique<Http>(*calls_, stopping_);
  http->set_up();
  if (!http->bind_to_port(socket_path_, kAnyPort)) {
    const bool no_folder = errno == ENOENT;
    return failure(errno_text("admin.socket = '" + socket_path_ + "': cannot listen") +
                   (no_folder ? " The folder of the socket does not exist. The service of the "
                                "package makes /run/tandemq; without it create the folder, or set "
                                "admin.socket to another path."
                              : ""));
  }
  chmod(socket_path_.c_str(), kSocketMode);  // Whatever the umask took away.
  listen(http->listening, kBacklog);
  http_ = std::move(http);
  http_->thread = std::thread([http = http_.get()] { http->run(); });
  return {};
}

void AdminServer::stop() {
  if (http_ == nullptr) return;
  stopping_ = true;
  shutdown(http_->listening, SHUT_RDWR);  // Wakes accept().
  http_->thread.join();
  close(http_->listening);
  http_.reset();
  unlink(socket_path_.c_str());
}

}  // namespace tandemq
