#include "mqtt/topic/near_miss.hpp"

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("the quick look passes every misspelled topic, and few others") {
  const auto topics = {"hall/7/temp",       "Hall/7/Temp",       "/hall/7/temp/", "hall /7/ temp",
                       "hall/press_7/temp", "hall/press7/te-mp", "hall",          "HALL/"};
  for (const char* filter : {"hall/+/temp", "hall/#", "+/7/temp", "hall/press-7/temp", "/hall/7/+"})
    for (const char* topic : topics) {
      const NearMiss miss = near_miss(filter, topic);
      INFO(std::string(filter), " ", std::string(topic));
      CHECK(
          (miss == NearMiss::none || miss == NearMiss::level || may_be_misspelled(filter, topic)));
    }
  CHECK_FALSE(may_be_misspelled("hall/7/temp", "hall/8/temp"));
  CHECK_FALSE(may_be_misspelled("hall/+/temp", "hall/7/speed"));
  CHECK_FALSE(may_be_misspelled("hall/#", "yard/7/temp"));
}

TEST_CASE("a filter that nearly matches a topic says in what it differs") {
  struct Row {
    std::string_view filter;
    std::string_view topic;
    NearMiss miss;
  };
  constexpr Row kRows[] = {
      {"Hall/+/temp", "hall/3/temp", NearMiss::letter_case},
      {"hall/3/temp ", "hall/3/temp", NearMiss::space},
      {"hall/ 3/temp", "Hall/3/temp", NearMiss::space},
      {"/hall/3/temp", "hall/3/temp", NearMiss::slash},
      {"hall/3/temp/", "hall/3/temp", NearMiss::slash},
      {"hall/+/temp", "hall//3/temp", NearMiss::slash},
      {"plant/press7/start", "plant/press-7/start", NearMiss::hyphen},
      {"plant/Press_7/+", "plant/press 7/start", NearMiss::hyphen},
      {"hall/temp", "hall/3/temp", NearMiss::level},
      {"hall/+/temp", "hall/3/b/temp", NearMiss::level},
      // These match, or have nothing in common.
      {"hall/+/temp", "hall/3/temp", NearMiss::none},
      {"hall/#", "hall/3/temp", NearMiss::none},
      {"+/+", "hall/3/temp", NearMiss::none},
      {"+/temp", "hall/3/temp", NearMiss::none},
      {"line/#", "hall/3/temp", NearMiss::none},
      {"hall/4/temp", "hall/3/temp", NearMiss::none},
      {"plant/press-11", "plant/press-1-1", NearMiss::none},
      {"#", "$SYS/broker/uptime", NearMiss::none},
      {"/", "hall", NearMiss::none},
      {"+", "/", NearMiss::none},
  };
  for (const Row& row : kRows) {
    CAPTURE(row.filter);
    CAPTURE(row.topic);
    CHECK(near_miss(row.filter, row.topic) == row.miss);
    CHECK(describe_near_miss(row.miss).empty() == (row.miss == NearMiss::none));
  }
}

}  // namespace tandemq
