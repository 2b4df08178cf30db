#include "storage/state/packed_numbers.hpp"

#include <random>
#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("a column takes as many bytes as the distance between its numbers needs") {
  PackedNumbers<3> numbers;
  for (std::uint64_t i = 0; i < 256; ++i) numbers.push_back({UINT64_MAX, 1'000'000 + i, 7});
  CHECK(numbers.encoded_bytes() == 256);
  numbers.set(9, 2, 7 + 256);
  CHECK(numbers.encoded_bytes() == 3 * 256);
  numbers.set(9, 0, 0);
  CHECK(numbers.encoded_bytes() == 11 * 256);
  CHECK(numbers.entries()[9] == PackedNumbers<3>::Entry{0, 1'000'009, 263});
  CHECK(numbers.entries()[10] == PackedNumbers<3>::Entry{UINT64_MAX, 1'000'010, 7});
}

TEST_CASE("the first entry from a value is found, with and without gaps") {
  PackedNumbers<1> numbers;
  CHECK(numbers.first_from(0, 5) == 0);
  const std::vector<std::uint64_t> values = {3, 4, 5, 9, 10, 300, 301};
  for (const std::uint64_t value : values) numbers.push_back({value});
  for (std::uint64_t value = 0; value < 310; ++value) {
    const auto expected = std::ranges::lower_bound(values, value) - values.begin();
    CHECK(numbers.first_from(0, value) == static_cast<std::size_t>(expected));
  }
  CHECK(numbers.first_from(0, UINT64_MAX) == values.size());
}

TEST_CASE("packed numbers behave like a vector, whatever their size") {
  std::mt19937_64 random(1);  // NOLINT(cert-msc51-cpp): each run is the same.
  for (unsigned round = 0; round < 128; ++round) {
    const std::uint64_t base = round % 3 == 0 ? UINT64_MAX - 100 : random();
    const auto any = [&] { return base + (random() >> (63 - random() % (1 + round % 64))); };
    PackedNumbers<2> numbers;
    std::vector<PackedNumbers<2>::Entry> model;
    for (int step = 0; step < 60; ++step) {
      const std::size_t i = model.empty() ? 0 : random() % model.size();
      const std::uint64_t choice = model.empty() ? 3 : random() % 6;
      if (choice == 0) {
        numbers.erase(i);
        model.erase(model.begin() + static_cast<std::ptrdiff_t>(i));
      } else if (choice == 1) {
        model[i][i % 2] = any();
        numbers.set(i, i % 2, model[i][i % 2]);
      } else if (choice == 4) {
        std::vector<std::size_t> indexes(random() % 600);
        for (std::size_t& index : indexes) {
          index = random() % 2 == 0 ? i : random() % model.size();
          ++model[index][i % 2];
        }
        numbers.increment(indexes, i % 2);
      } else if (choice == 5) {
        const std::vector<PackedNumbers<2>::Entry> more = {model[i], {any(), any()}, model.back()};
        numbers.append(more.size(), [&more](std::size_t next) { return more[next]; });
        model.insert(model.end(), more.begin(), more.end());
      } else {
        numbers.push_back(model.emplace_back(PackedNumbers<2>::Entry{any(), any()}));
      }
      if (step % 8 == 0) {
        std::string bytes;
        Writer writer(bytes);
        numbers.write(writer);
        Reader reader(bytes);
        numbers = PackedNumbers<2>::read(reader);
        REQUIRE(reader.done());
      }
      REQUIRE(numbers.entries() == model);
    }
  }
}
