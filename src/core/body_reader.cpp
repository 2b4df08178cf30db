#include "core/body_reader.hpp"

#include <utility>

namespace tandemq {

BodyReader::BodyReader(const Store& store, std::function<void(BodiesRead)> answer)
    : store_(store), answer_(std::move(answer)) {
  worker_.start("body-reader");
}

void BodyReader::read(BodyRequest request) {
  worker_.post([this, asked = std::move(request)] {
    answer_(read_bodies(store_, asked.ids, asked.number));
  });
}

}  // namespace tandemq
