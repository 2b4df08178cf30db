// boost_subscriber PORT USER PASSWORD: resumes the session "library" with Boost.MQTT5, and prints
// each payload on a line.
#include <cstdint>
#include <iostream>
#include <string>

#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/mqtt5/mqtt_client.hpp>

namespace {

using Client = boost::mqtt5::mqtt_client<boost::asio::ip::tcp::socket>;

void receive(Client& client) {
  client.async_receive([&client](boost::system::error_code error, const std::string&,
                                 const std::string& payload, const boost::mqtt5::publish_props&) {
    if (!error) std::cout << payload << '\n' << std::flush;
    receive(client);
  });
}

}  // namespace

int main(int, char** arguments) {
  boost::asio::io_context io;
  Client client(io);
  client.brokers("127.0.0.1", static_cast<std::uint16_t>(std::stoi(arguments[1])))
      .credentials("library", arguments[2], arguments[3])
      .connect_property(boost::mqtt5::prop::session_expiry_interval, 3'600)
      .async_run(boost::asio::detached);
  receive(client);
  io.run();
}
