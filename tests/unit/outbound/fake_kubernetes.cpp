#include "tests/unit/outbound/fake_kubernetes.hpp"

#include "base/fmt.hpp"
#include "base/json.hpp"
#include "base/text.hpp"
#include "outbound/http_message.hpp"
#include "outbound/json_reply.hpp"

#include <array>
#include <cstddef>
#include <map>
#include <string_view>
#include <utility>

#include <asio/buffer.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/ssl/context.hpp>
#include <asio/ssl/stream.hpp>
#include <asio/write.hpp>

namespace tandemq::tests {

struct ApiCall {
  std::string method;
  std::string path;  // Without the query.
  std::string token;
  bool dry_run = false;
  bool applies = false;  // A server-side apply, as Helm sends it.
  std::string body;
};

struct ApiAnswer {
  int status = 0;
  std::string body;
};

ApiAnswer api_refusal(int status, const std::string& message) {
  return {status, json_text({{"kind", "Status"}, {"message", message}})};
}

ApiAnswer api_forbids(std::string_view verb) {
  return api_refusal(403, fmt::format("User \"x\" cannot {} resource \"y\"", verb));
}

std::string metadata_field(const Json& object, const char* name) {
  return string_member(object_member(object, "metadata"), name);
}

// The objects, and the rules of the real server for changing them.
class ApiObjects {
 public:
  ApiAnswer execute(const ApiCall& call) {
    const std::string account = call.token.substr(0, call.token.find('.'));
    if (account != "admin" && account != "node" && account != "updater" && account != "reader")
      return api_refusal(401, "Unauthorized");
    if (account == "reader" && call.method != "GET")
      return api_forbids(call.method == "PUT" ? "update" : "patch");
    Json sent = parse_json(call.body).value_or(Json());
    const auto found = objects_.find(call.path);
    if (found != objects_.end()) return execute_on(found->second, call, std::move(sent));
    if (call.method != "PUT" && !call.applies) return not_found(call.path);
    if (!metadata_field(sent, "uid").empty()) return api_refusal(409, "Precondition failed: UID");
    if (account == "updater") return api_forbids("create");
    sent["metadata"]["uid"] = fmt::format("uid-{}", ++version_);
    sent["metadata"]["managedFields"][0]["manager"] = call.applies ? "helm" : "tandemq";
    return store(201, call, std::move(sent));
  }

  void touch(const std::string& path) {
    if (const auto found = objects_.find(path); found != objects_.end())
      found->second["metadata"]["resourceVersion"] = std::to_string(++version_);
  }

 private:
  static ApiAnswer not_found(const std::string& path) {
    const auto parts = split(path, '/');
    const Json details = {{"name", std::string(parts.back())},
                          {"kind", std::string(parts[parts.size() - 2])}};
    return {404, json_text({{"kind", "Status"}, {"reason", "NotFound"}, {"details", details}})};
  }

  ApiAnswer execute_on(Json stored, const ApiCall& call, Json sent) {
    if (call.method == "DELETE") objects_.erase(call.path);
    if (call.method == "GET" || call.method == "DELETE") return {200, json_text(stored)};
    for (const char* name : {"uid", "resourceVersion"}) {
      const std::string expected = metadata_field(sent, name);
      if (!expected.empty() && expected != metadata_field(stored, name))
        return api_refusal(409, "the object has been modified");
    }
    if (call.method == "PUT") {
      if (metadata_field(sent, "resourceVersion").empty())
        return api_refusal(422, "metadata.resourceVersion: must be specified for an update");
      return sent == stored ? ApiAnswer{200, json_text(stored)} : store(200, call, std::move(sent));
    }
    if (call.applies && stored["metadata"]["managedFields"][0]["manager"] != "helm")
      return api_refusal(409, "Apply failed with conflicts");
    stored.merge_patch(sent);
    return store(200, call, std::move(stored));
  }

  ApiAnswer store(int status, const ApiCall& call, Json object) {
    if (call.dry_run) return {status, json_text(object)};
    object["metadata"]["resourceVersion"] = std::to_string(++version_);
    objects_[call.path] = object;
    return {status, json_text(object)};
  }

  std::map<std::string, Json> objects_;  // By path.
  int version_ = 0;
};

// Removes the first request from `input` and stores it in `call`. Returns false if it is
// incomplete.
bool take_api_call(std::string& input, ApiCall& call) {
  const std::size_t head_end = input.find("\r\n\r\n");
  if (head_end == std::string::npos) return false;
  const std::size_t body_at = head_end + 4;
  const HttpRequestHead head =
      split_request_head(std::string_view(input).substr(0, body_at)).value();
  std::map<std::string_view, std::string_view> fields(head.fields.begin(), head.fields.end());
  const std::size_t size = parse_number<std::size_t>(fields["Content-Length"]).value();
  if (input.size() < body_at + size) return false;
  call.method = head.method;
  call.path = head.target.substr(0, head.target.find('?'));
  const std::string_view authorization = fields["Authorization"];
  call.token = authorization.starts_with("Bearer ") ? authorization.substr(7) : "";
  call.dry_run = head.target.ends_with("&dryRun=All");
  call.applies = fields["Content-Type"] == "application/apply-patch+yaml";
  call.body = input.substr(body_at, size);
  input.erase(0, body_at + size);
  return true;
}

std::string chunked_response(const ApiAnswer& answer) {
  constexpr std::size_t kChunk = 200;
  std::string text =
      fmt::format("HTTP/1.1 {} X\r\nTransfer-Encoding: chunked\r\n\r\n", answer.status);
  for (std::size_t at = 0; at < answer.body.size(); at += kChunk) {
    const std::string chunk = answer.body.substr(at, kChunk);
    text += fmt::format("{:x}\r\n{}\r\n", chunk.size(), chunk);
  }
  return text + "0\r\n\r\n";
}

// Counts one use of a fault that is to happen a number of times.
bool strikes_once(int& remaining) {
  if (remaining == 0) return false;
  --remaining;
  return true;
}

struct FakeKubernetes::Server : std::enable_shared_from_this<Server> {
  explicit Server(asio::io_context& io) : acceptor(io, {asio::ip::address_v4::loopback(), 0}) {}
  void accept();

  asio::ip::tcp::acceptor acceptor;
  asio::ssl::context tls{asio::ssl::context::tls_server};
  ApiObjects objects;
  Controls controls;
};

// The connection closes when no operation is pending.
struct FakeKubernetes::Session : std::enable_shared_from_this<Session> {
  Session(std::shared_ptr<Server> owner, asio::ip::tcp::socket socket)
      : server(std::move(owner)), stream(std::move(socket), server->tls) {}

  void read() {
    stream.async_read_some(asio::buffer(buffer),
                           [self = shared_from_this()](const asio::error_code& error, auto size) {
                             if (error) return;
                             self->input.append(self->buffer.data(), size);
                             ApiCall call;
                             if (!take_api_call(self->input, call)) return self->read();
                             self->respond(call);
                           });
  }

  void respond(const ApiCall& call) {
    Controls& faults = server->controls;
    faults.methods.push_back(call.dry_run ? "dry " + call.method : call.method);
    faults.token = call.token;
    hangs = hangs || faults.hangs;
    if (hangs) return read();
    const bool writes = call.method == "PUT" && !call.dry_run;
    if (writes && strikes_once(faults.rival_writes)) server->objects.touch(call.path);
    output = chunked_response(faults.status != 0 ? ApiAnswer{faults.status, faults.body}
                                                 : server->objects.execute(call));
    if (writes && strikes_once(faults.lost_responses)) return;
    asio::async_write(stream, asio::buffer(output),
                      [self = shared_from_this()](const asio::error_code& error, std::size_t) {
                        if (!error) self->read();
                      });
  }

  std::shared_ptr<Server> server;
  asio::ssl::stream<asio::ip::tcp::socket> stream;
  bool hangs = false;
  std::string input;
  std::string output;
  std::array<char, 4'096> buffer{};
};

void FakeKubernetes::Server::accept() {
  acceptor.async_accept(
      [self = shared_from_this()](const asio::error_code& error, asio::ip::tcp::socket socket) {
        if (error) return;
        ++self->controls.connections;
        asio::error_code gone;
        socket.set_option(asio::ip::tcp::no_delay(true), gone);
        const auto session = std::make_shared<Session>(self, std::move(socket));
        session->stream.async_handshake(asio::ssl::stream_base::server,
                                        [session](const asio::error_code& failed) {
                                          if (!failed) session->read();
                                        });
        self->accept();
      });
}

FakeKubernetes::FakeKubernetes(asio::io_context& io, const ReplicationConfig& certificate)
    : server_(std::make_shared<Server>(io)) {
  server_->tls.use_certificate_chain_file(certificate.tls_cert);
  server_->tls.use_private_key_file(certificate.tls_key, asio::ssl::context::pem);
  server_->accept();
}

FakeKubernetes::~FakeKubernetes() {
  server_->acceptor.close();
}

std::string FakeKubernetes::url() const {
  return fmt::format("https://localhost:{}", server_->acceptor.local_endpoint().port());
}

FakeKubernetes::Controls& FakeKubernetes::controls() {
  return server_->controls;
}

}  // namespace tandemq::tests
