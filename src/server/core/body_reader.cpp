#include "server/core/body_reader.hpp"

#include <utility>

namespace tandemq {

BodyReader::BodyReader(const Store& store, std::function<void(BodiesRead)> on_read)
    : store_(store), on_read_(std::move(on_read)) {
  worker_.start("body-reader");
}

void BodyReader::read(BodyRequest request) {
  worker_.post([this, queued = std::move(request)] {
    on_read_(read_bodies(store_, queued.ids, queued.number));
  });
}

}  // namespace tandemq
