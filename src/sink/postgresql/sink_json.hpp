// Converts a payload to JSON that PostgreSQL accepts as jsonb. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

namespace tandemq {

// Returns the payload without a byte order mark at the start and zero bytes at the end.
std::string_view payload_text(std::string_view payload);

// Returns the payload as JSON, or an empty text if it is not JSON or has more than 500 levels.
//
// Removes a byte order mark at the start and zero bytes at the end. In strings, U+FFFD replaces
// U+0000, unpaired surrogates and bytes that are not UTF-8. Escapes of non-ASCII characters become
// UTF-8, because a database with the encoding SQL_ASCII refuses them. A number that could exceed
// the type numeric is rounded to a double.
std::string storable_json(std::string_view payload);

}  // namespace tandemq
