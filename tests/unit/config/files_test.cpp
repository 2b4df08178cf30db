#include "config/files.hpp"

#include "tests/unit/base/platform_scope.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <string>

#include <doctest/doctest.h>
#include <unistd.h>

namespace tandemq {
namespace {

namespace fs = std::filesystem;

// A directory of its own for a test, gone after it.
class Directory {
 public:
  Directory() {
    std::string name = (fs::temp_directory_path() / "tandemq_files_XXXXXX").string();
    REQUIRE(mkdtemp(name.data()) != nullptr);
    path_ = name;
  }
  ~Directory() { fs::remove_all(path_); }
  Directory(const Directory&) = delete;
  Directory& operator=(const Directory&) = delete;

  [[nodiscard]] std::string file(const std::string& name) const { return (path_ / name).string(); }
  [[nodiscard]] std::string write(const std::string& name, const std::string& text) const {
    std::ofstream(path_ / name, std::ios::binary) << text;
    return file(name);
  }

 private:
  fs::path path_;
};

}  // namespace

TEST_CASE("a long host name keeps its beginning and its end as a node.id") {
  CHECK(node_id_of_host("home-automation-mqtt-broker-tandemq-0") ==
        "home-automation-broker-tandemq-0");
  CHECK(node_id_of_host("home-automation-mqtt-broker-tandemq-1.mq.home.svc") ==
        "home-automation-broker-tandemq-1");
  CHECK(node_id_of_host("a" + std::string(62, 'x')) != node_id_of_host("b" + std::string(62, 'x')));
  CHECK(node_id_of_host(std::string(32, 'x')) == std::string(32, 'x'));
  CHECK(node_id_of_host("mq-0.a-domain-that-is-longer-than-any-id.example") == "mq-0");
  CHECK(node_id_of_host("(none)") == "-none-");
  CHECK(node_id_of_host("") == "node");
}

TEST_CASE("a file is read whole, byte by byte") {
  const Directory directory;
  const std::string text = std::string("a\r\n\0b", 5) + std::string(200'000, 'x');
  CHECK(read_text_file(directory.write("f", text)).value() == text);
  CHECK(read_text_file(directory.write("g", "")).value().empty());
}

TEST_CASE("a file that cannot be read is named with the reason") {
  const Directory directory;
  const std::string missing = directory.file("missing");
  CHECK(read_text_file(missing).error().text ==
        "'" + missing + "' cannot be read: No such file or directory");
  CHECK(read_text_file(directory.file("")).error().text.ends_with("it is a directory"));
}

TEST_CASE("a file without an end is not read for ever") {
  CHECK(read_text_file("/dev/zero").error().text.ends_with("it is larger than 64 MB"));
}

TEST_CASE("the configuration comes from the file and the command line") {
  const Directory directory;
  const std::string path = directory.write("tandemq.conf", "node.id = b\nmqtt.max_qos = 9\n");
  const LoadedConfig loaded = load_config(path, parse_command_line({"--threads.net=1"}, {}));
  CHECK(loaded.config.node_id == "b");
  CHECK(loaded.config.threads_net == "1");
  CHECK(report_of(loaded.findings) ==
        "error: " + path + ":2: mqtt.max_qos = '9': expected a number from 0 to 2\n");
}

TEST_CASE("a configuration file that is not there is an error, no file at all is not") {
  const Directory directory;
  CHECK(any_error(load_config(directory.file("missing"), {}).findings));
  CHECK(load_config("", {}).findings.empty());
}

TEST_CASE("replication.nodes gives heartbeat.peer only if heartbeats use the same port") {
  const auto load = [](const std::string& listen) {
    return load_config("", parse_command_line({"--replication.nodes=127.0.0.1:7400 192.0.2.1:7400",
                                               "--replication.secret_file=/dev/null",
                                               "--heartbeat.listen=" + listen},
                                              {}));
  };
  CHECK(load("0.0.0.0:7400").config.failover.heartbeat_peer == "192.0.2.1:7400");
  CHECK(std::ranges::any_of(load("0.0.0.0:7500").findings, [](const Finding& finding) {
    return finding.text.find("heartbeat.peer is not") != std::string::npos;
  }));
}

TEST_CASE("a configuration file includes others, and the last one that sets a key wins") {
  const Directory directory;
  fs::create_directory(directory.file("conf.d"));
  static_cast<void>(directory.write("conf.d/90.conf", "node.id = c\nlistener = mqtt://[::1]:2\n"));
  static_cast<void>(directory.write("conf.d/50.conf", "node.id = b\nlistener = mqtt://[::1]:1\n"));
  static_cast<void>(directory.write("conf.d/95.conf.dpkg-new", "node.id = d\n"));
  const std::string path = directory.write(
      "tandemq.conf", "node.id = a\ninclude conf.d/*.conf\ninclude none.d/*.conf\n");
  const LoadedConfig loaded = load_config(path, {});
  CHECK(report_of(loaded.findings).empty());
  CHECK(loaded.config.node_id == "c");
  REQUIRE(loaded.config.listeners.size() == 2);
  CHECK(loaded.config.listeners[0].port == 1);
}

TEST_CASE("what is wrong with an included file is reported with the file and the line") {
  const Directory directory;
  const std::string part = directory.write("part", "node.id = b\nnode.id = c\ninclude other\n");
  const std::string path = directory.write("tandemq.conf", "include part\ninclude missing\n");
  CHECK(report_of(load_config(path, {}).findings) ==
        "error: " + part + ":3: an included file cannot include another one\n" + "error: " + path +
            ":2: include missing: '" + directory.file("missing") +
            "' cannot be read: No such file or directory\n" + "error: " + part +
            ":2: node.id was set before, at " + part + ":1\n");
}

TEST_CASE("files that the configuration names have to be readable") {
  const Directory directory;
  Config config;
  config.data_dir = directory.file("data");  // Will be made.
  config.auth.password_file = directory.write("users", "");
  CHECK(check_files(config).empty());
  config.auth.acl_file = directory.file("missing");
  config.data_dir = config.auth.password_file;
  const std::string report = report_of(check_files(config));
  CHECK(report.find("error: auth.acl_file: ") != std::string::npos);
  CHECK(report.find("error: data.dir: ") != std::string::npos);
}

TEST_CASE("a secret is the first line of its file") {
  const Directory directory;
  const std::string secret(16, 's');
  CHECK(read_secret(directory.write("a", secret + "\n")).value() == secret);
  CHECK(read_secret(directory.write("b", secret + "\r\n")).value() == secret);
  CHECK(read_secret(directory.write("c", secret)).value() == secret);
}

TEST_CASE("a secret that is short or missing is refused with the way to make one") {
  const Directory directory;
  const std::string path =
      directory.write("short", std::string(15, 's') + "\n" + "0123456789abcdef");
  const std::string remedy =
      "; make it with 'openssl rand -hex 32 > " + path + "' and copy it to both nodes";
  CHECK(read_secret(path).error().text ==
        "line 1 of '" + path + "' has 15 bytes, a secret needs 16 or more" + remedy);
  CHECK(secret_remedy("s", true) == "; give it to the user of tandemqd: chown tandemq s");
  fs::remove(path);
  CHECK(read_secret(path).error().text ==
        "'" + path + "' cannot be read: No such file or directory" + remedy);
}

TEST_CASE("the files of replication are asked for, and a secret that others may read is told") {
  const Directory directory;
  Config config;
  config.data_dir = directory.file("data");
  config.replication.secret_file = directory.write("secret", std::string(64, 's'));
  config.replication.tls_cert = config.replication.tls_ca = config.replication.secret_file;
  fs::permissions(config.replication.secret_file, fs::perms::owner_read);
  CHECK(check_files(config).empty());
  for (const fs::perms others : {fs::perms::group_read, fs::perms::others_read}) {
    fs::permissions(config.replication.secret_file, fs::perms::owner_read | others);
    CHECK(report_of(check_files(config)) ==
          "warning: replication.secret_file: users other than its owner may read '" +
              config.replication.secret_file + "'; chmod 600 it\n");
    const tests::PlatformScope scope(Platform::container);
    CHECK(check_files(config).empty());
    CHECK(secret_remedy("s", true).starts_with("; mount it so that user "));
  }
  config.replication.tls_key = config.replication.secret_file = directory.file("missing");
  const std::string report = report_of(check_files(config));
  CHECK(report.find("error: replication.tls.key: ") != std::string::npos);
  CHECK(report.find("error: replication.secret_file: ") != std::string::npos);
}

}  // namespace tandemq
