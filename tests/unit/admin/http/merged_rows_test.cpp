#include "admin/http/merged_rows.hpp"

#include <future>
#include <memory>

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("a merged stream that hangs delays no other, and all end with their reader") {
  std::promise<void> released;
  const auto counter = std::make_shared<int>(0);
  const OpenRows hanging = [&released]() -> Result<RowSource> {
    released.get_future().wait();
    return failure("Too late.");
  };
  const OpenRows endless = [&counter]() -> Result<RowSource> {
    return RowSource([counter](std::vector<Json>& page) {
      page.emplace_back(++*counter);
      return true;
    });
  };
  RowSource merged = merge_rows({hanging, endless});
  std::vector<Json> rows;
  while (rows.size() < 4) CHECK(merged(rows));
  CHECK(json_text(rows.back()) == R"({"stream":1,"rows":[3]})");
  released.set_value();
  merged = nullptr;
  CHECK(counter.use_count() == 1);
  CHECK(*counter <= 5);  // One row waits for the reader, and the next one for its place.
}
