#include "mqtt/topic/sparkplug_decoder.hpp"

#include "base/base64.hpp"

#include <doctest/doctest.h>
#include <protozero/pbf_writer.hpp>

namespace tandemq::decoder_test {
namespace {

constexpr const char* kBirthTopic = "spBv1.0/plant/DBIRTH/press/pump";
constexpr const char* kDataTopic = "spBv1.0/plant/DDATA/press/pump";

std::string number_field(std::uint32_t field, std::uint64_t value) {
  std::string message;
  protozero::pbf_writer(message).add_uint64(field, value);
  return message;
}

std::string bytes_field(std::uint32_t field, const std::string& value) {
  std::string message;
  protozero::pbf_writer(message).add_string(field, value);
  return message;
}

// Returns a birth that declares one metric with the alias 5.
std::string declaration(const std::string& metric, std::uint32_t type) {
  return bytes_field(2, bytes_field(1, metric) + number_field(2, 5) + number_field(4, type));
}

std::string aliased_integer(std::uint64_t bits) {
  return bytes_field(2, number_field(2, 5) + number_field(11, bits));
}

Json decoded(std::string_view payload, const std::string& birth = "", bool is_cut = false) {
  return SparkplugDecoder(100'000)
      .decode(kDataTopic, payload, is_cut, [&](const std::string&) { return birth; })
      .value();
}

// The output of sparkplug-payload 1.0.3 (npm) for the values in the first test.
std::string real_payload() {
  return decode_base64(
             "CIDQlf+8MRILCgFhIAFQgP///w8SCwoBYiACUPT///8PEgsKAWMgA1CAgICACBIQCgFkIARYgICAgICA"
             "gICAARIICgFlIAVQ/wESCwoBZiAHWP////8PEhAKAWcgCFj///////////8BEgoKAWggCWXNzMw9EgoK"
             "AWkgCWUAAMB/Eg4KAWogCmkAAAAAAIA1wBIHCgFrIAtwABIMCgFsIAx6BWdyw7xuEgwKAW0gDViA0JX/"
             "vDESBwoBbiADOAESCgoBbyARggECAP8SIwoBcCAQigEbCAISAWESAWIYAhgMIg0KBgj7////DwoDMgF4"
             "EhwKAXEgE5IBFBINCgNycG0gAlD9////DyIBcCgAGAc=")
      .value();
}

}  // namespace

TEST_CASE("Sparkplug values come back as a real encoder got them") {
  const Json payload = decoded(real_payload());
  std::string values;
  for (const Json& metric : payload.at("metrics"))
    values += text_of(metric, "type") + " " + json_text(metric.at("value")) + "\n";
  CHECK(values == R"(Int8 -128
Int16 -12
Int32 -2147483648
Int64 -9223372036854775808
UInt8 255
UInt32 4294967295
UInt64 18446744073709551615
Float 0.1
Float "NaN"
Double -21.5
Boolean false
String "grün"
DateTime 1700000000000
Int32 null
Bytes "AP8="
DataSet {"columns":["a","b"],"rows":[[-5,"x"]]}
Template [{"name":"rpm","type":"Int16","value":-3}]
)");
  CHECK(payload.value("seq", 0) == 7);
  CHECK_FALSE(payload.contains("incomplete"));
}

TEST_CASE("a negative Sparkplug integer needs its type, however its sign was extended") {
  for (std::uint32_t type = 1; type <= 4; ++type) {
    for (unsigned width = 4U << type; width <= 64; width *= 2) {
      const std::string payload = aliased_integer((UINT64_MAX >> (64 - width)) - 1);
      CHECK(json_text(decoded(payload, declaration("t", type))["metrics"][0]["value"]) == "-2");
      CHECK_FALSE(decoded(payload)["metrics"][0].contains("value"));
    }
  }
  CHECK(json_text(decoded(aliased_integer(254))) == R"({"metrics":[{"alias":5,"raw":254}]})");
  CHECK(json_text(decoded(aliased_integer(21))) == R"({"metrics":[{"alias":5,"value":21}]})");
}

TEST_CASE("Sparkplug arrays are unpacked") {
  const auto unpacked = [](std::uint32_t type, const std::string& bytes) {
    const std::string payload = bytes_field(2, number_field(4, type) + bytes_field(16, bytes));
    return json_text(decoded(payload)["metrics"][0]["value"]);
  };
  CHECK(unpacked(23, "\xFE\xFF\x01\x02") == "[-2,513]");
  CHECK(unpacked(30, "\xCD\xCC\xCC\x3D") == "[0.1]");
  CHECK(unpacked(32, std::string("\3\0\0\0\x60", 5)) == "[false,true,true]");
  CHECK(unpacked(33, std::string("a\0\0bc\0", 6)) == R"(["a","","bc"])");
}

TEST_CASE("a birth is looked up until that succeeds, and the next birth replaces it") {
  SparkplugDecoder decoder(100'000);
  int lookups = 0;
  const auto look_up = [&](const std::string& topic) -> Result<std::string> {
    CHECK(topic == kBirthTopic);
    if (++lookups == 1) return failure("No answer.");
    return declaration("old", 1);
  };
  const auto metric_name = [&] {
    Result<Json> result = decoder.decode(kDataTopic, aliased_integer(1), false, look_up);
    return result ? text_of((*result)["metrics"][0], "name") : result.error().text;
  };
  CHECK(metric_name() == "No answer.");
  CHECK(metric_name() == "old");
  CHECK(decoder.decode(kBirthTopic, declaration("new", 1), false, look_up).has_value());
  CHECK(metric_name() == "new");
  CHECK(lookups == 2);
  for (const char* topic : {"plant/pump", "spBv1.0/STATE/scada"})
    CHECK(decoder.decode(topic, real_payload(), false, look_up).value().is_null());
}

TEST_CASE("a damaged Sparkplug payload is null, and a cut one yields its whole metrics") {
  const std::string whole = real_payload();
  const std::string all = json_text(decoded(whole)["metrics"]);
  CHECK(decoded(whole.substr(0, whole.size() - 1)).is_null());
  for (const char* other : {"", "21.5", "{\"a\":1}"}) CHECK(decoded(other).is_null());
  for (std::size_t size = 8; size < whole.size(); ++size) {
    const Json cut = decoded(whole.substr(0, size), "", true);
    const std::string first = json_text(cut.at("metrics"));
    CHECK(all.starts_with(first.substr(0, first.size() - 1)));
    CHECK(cut.contains("incomplete"));
    std::string damaged = whole;
    damaged[size] = static_cast<char>(damaged[size] ^ (1 << (size % 8)));
    CHECK(is_json(json_text(decoded(damaged, damaged))));
  }
}

TEST_CASE("neither aliases nor nested templates inflate a Sparkplug payload without limit") {
  std::string repeated;
  std::string nested;
  for (int i = 0; i < 200; ++i) {
    repeated += aliased_integer(1);
    nested = bytes_field(2, bytes_field(18, nested));
  }
  for (const std::string& payload : {repeated, nested}) {
    const Json result = decoded(payload, declaration(std::string(30'000, 'n'), 1));
    CHECK(result.contains("incomplete"));
    CHECK(json_text(result).size() < 100'000);
  }
}

}  // namespace tandemq::decoder_test
