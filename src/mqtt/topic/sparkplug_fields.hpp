// The field numbers and data types of Sparkplug B payloads (Protocol Buffers, section 6.4 of
// Sparkplug 3.0), as far as this program reads or writes them. Constants.
#pragma once

#include <cstdint>

namespace tandemq::spb {

enum PayloadField : std::uint8_t {
  payload_timestamp = 1,
  payload_metrics,
  payload_seq,
  payload_uuid
};

enum MetricField : std::uint8_t {
  metric_name = 1,
  metric_alias,
  metric_timestamp,
  metric_type,
  metric_is_historical,
  metric_is_null = 7,
  metric_int = 10,
  metric_long,
  metric_float,
  metric_double,
  metric_boolean,
  metric_string,
  metric_bytes,
  metric_data_set,
  metric_template,
};

// A row lists its cells. A cell has the value fields of a metric, but numbers them from 1.
enum DataSetField : std::uint8_t { set_columns = 2, set_types, set_rows, row_cells = 1 };

// The integer types of each sign have 8, 16, 32 and 64 bits. The types of arrays follow the order
// of the types of their elements.
enum DataType : std::uint8_t {
  type_unknown = 0,
  type_int8 = 1,
  type_int64 = 4,
  type_uint64 = 8,
  type_float,
  type_double,
  type_boolean,
  type_string,
  type_int8_array = 22,
  type_date_time_array = 34,
};

}  // namespace tandemq::spb
