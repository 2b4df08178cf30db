#include "base/os/standby_report.hpp"

#include "base/excerpt.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <string_view>

#include <sys/socket.h>
#include <sys/un.h>

namespace tandemq {
namespace {

constexpr std::size_t kReportedIdMax = 160;
constexpr std::size_t kReportedProblemMax = 512;

class ReportAddress {
 public:
  explicit ReportAddress(std::uint16_t port) : name_("tandemq/sink/" + std::to_string(port)) {
    address_.sun_family = AF_UNIX;
    name_.copy(address_.sun_path + 1, name_.size());  // A leading zero byte makes it abstract.
  }

  [[nodiscard]] const std::string& name() const { return name_; }
  [[nodiscard]] const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&address_); }
  [[nodiscard]] socklen_t size() const {
    return static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + name_.size());
  }

 private:
  std::string name_;
  sockaddr_un address_{};
};

Descriptor make_report_socket() {
  return Descriptor(::socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
}

}  // namespace

void send_standby_report(std::uint16_t port, const StandbyReport& report) {
  const Descriptor socket = make_report_socket();
  if (!socket) return;
  const std::string bytes = excerpt(report.client_id, kReportedIdMax) + '\0' +
                            excerpt(report.problem, kReportedProblemMax);
  const ReportAddress to(port);
  static_cast<void>(
      ::sendto(socket.number(), bytes.data(), bytes.size(), MSG_NOSIGNAL, to.get(), to.size()));
}

Result<Descriptor> open_standby_reports(std::uint16_t port) {
  const ReportAddress address(port);
  Descriptor socket = make_report_socket();
  const int on = 1;
  if (!socket || ::setsockopt(socket.number(), SOL_SOCKET, SO_PASSCRED, &on, sizeof on) != 0 ||
      ::bind(socket.number(), address.get(), address.size()) != 0)
    return failure("cannot open the socket @{}: {}", address.name(), std::strerror(errno));
  return socket;
}

std::optional<ReceivedStandbyReport> receive_standby_report(const Descriptor& socket) {
  std::array<char, kReportedIdMax + 1 + kReportedProblemMax> bytes{};
  // The credentials come first and fill this buffer, so a sender cannot pass file descriptors.
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(ucred))> control{};
  iovec part{bytes.data(), bytes.size()};
  msghdr message{};
  message.msg_iov = &part;
  message.msg_iovlen = 1;
  message.msg_control = control.data();
  message.msg_controllen = control.size();
  const ssize_t size = ::recvmsg(socket.number(), &message, 0);
  if (size < 0) return std::nullopt;

  ReceivedStandbyReport received;
  const cmsghdr* const header = CMSG_FIRSTHDR(&message);
  if (header != nullptr && header->cmsg_level == SOL_SOCKET &&
      header->cmsg_type == SCM_CREDENTIALS) {
    ucred sender{};
    std::memcpy(&sender, CMSG_DATA(header), sizeof sender);
    received.uid = sender.uid;
  }
  const std::string_view text(bytes.data(), static_cast<std::size_t>(size));
  const std::size_t end = std::min(text.find('\0'), text.size());
  received.report.client_id = excerpt(text.substr(0, end), kReportedIdMax);
  if (end < text.size()) received.report.problem = text.substr(end + 1, kReportedProblemMax);
  return received;
}

}  // namespace tandemq
