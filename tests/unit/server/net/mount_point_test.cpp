#include "server/net/mount_point.hpp"

#include <memory>
#include <utility>
#include <variant>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

template <class Type>
Type mounted(Type packet) {
  mqtt::Packet whole = std::move(packet);
  add_mount_point(whole, "kitchen/");
  return std::get<Type>(std::move(whole));
}

}  // namespace

TEST_CASE("what a client sends is about topics below the mount point of its listener") {
  mqtt::Publish publish;
  CHECK(mounted(publish).topic.empty());  // A topic alias.
  publish.topic = "a";
  CHECK(mounted(publish).topic == "kitchen/a");
  publish.topic = "$SYS/a";
  CHECK(mounted(publish).topic == "kitchen/$SYS/a");
  mqtt::Connect connect;
  CHECK(mounted(std::move(connect)).will == nullptr);
  mqtt::Connect leaving;
  leaving.will = std::make_unique<mqtt::Will>();
  leaving.will->topic = "gone";
  CHECK(mounted(std::move(leaving)).will->topic == "kitchen/gone");
}

TEST_CASE("no filter reaches beyond the mount point") {
  mqtt::Subscribe subscribe;
  mqtt::Unsubscribe unsubscribe;
  for (const char* filter : {"#", "+/b", "$share/g/#", "$share/g", "", "$SYS/#"}) {
    subscribe.entries.emplace_back().filter = filter;
    unsubscribe.filters.emplace_back(filter);
  }
  subscribe = mounted(std::move(subscribe));
  unsubscribe = mounted(std::move(unsubscribe));
  const char* const wanted[] = {
      "kitchen/#", "kitchen/+/b", "$share/g/kitchen/#", "kitchen/$share/g", "", "kitchen/$SYS/#"};
  for (std::size_t i = 0; i < std::size(wanted); ++i) {
    CHECK(subscribe.entries[i].filter == wanted[i]);
    CHECK(unsubscribe.filters[i] == wanted[i]);
  }
}

TEST_CASE("what a client receives has lost the mount point") {
  CHECK(without_mount_point("kitchen/a/b", "kitchen/") == "a/b");
  CHECK(without_mount_point("hall/a", "kitchen/") == "hall/a");
  CHECK(without_mount_point("a", "") == "a");
}

TEST_CASE("the mount point follows the prefix $queue/") {
  mqtt::Unsubscribe packet;
  packet.filters = {"$queue/#"};
  CHECK(mounted(packet).filters.front() == "$share/$queue/kitchen/#");
}
