#include "core/body_reader.hpp"

#include "os/thread_name.hpp"

#include <utility>

#include <asio/post.hpp>

namespace tandemq {

BodyReader::BodyReader(const Store& store, std::function<void(BodiesRead)> answer)
    : store_(store), answer_(std::move(answer)), work_(io_.get_executor()), thread_([this] {
        name_thread("body-reader");
        io_.run();
      }) {}

BodyReader::~BodyReader() {
  io_.stop();
  thread_.join();
}

void BodyReader::read(BodyRequest request) {
  asio::post(io_, [this, asked = std::move(request)] {
    answer_(read_bodies(store_, asked.ids, asked.number));
  });
}

}  // namespace tandemq
