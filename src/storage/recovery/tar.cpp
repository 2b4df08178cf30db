#include "storage/recovery/tar.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"

#include <optional>

namespace tandemq {
namespace {

struct TarField {
  std::size_t at = 0;
  std::size_t size = 0;
};
constexpr TarField kTarName{0, 100};
constexpr TarField kTarMode{100, 8};
constexpr TarField kTarUid{108, 8};
constexpr TarField kTarGid{116, 8};
constexpr TarField kTarSize{124, 12};
constexpr TarField kTarTime{136, 12};
constexpr TarField kTarChecksum{148, 8};
constexpr TarField kTarType{156, 1};
constexpr TarField kTarMagic{257, 6};
constexpr TarField kTarVersion{263, 2};
constexpr TarField kTarUser{265, 32};
constexpr TarField kTarGroup{297, 32};
constexpr TarField kTarPrefix{345, 155};

// The next two return false if the value does not fit.
bool put_tar_text(std::string& block, TarField field, std::string_view text) {
  if (text.size() > field.size) return false;
  block.replace(field.at, text.size(), text);
  return true;
}

bool put_tar_number(std::string& block, TarField field, std::uint64_t number) {
  const std::string text = fmt::format("{:0{}o}", number, field.size - 1);
  return text.size() < field.size && put_tar_text(block, field, text);
}

std::string tar_text(std::string_view block, TarField field) {
  const std::string_view text = block.substr(field.at, field.size);
  return std::string(text.substr(0, text.find('\0')));
}

std::optional<std::uint64_t> tar_number(std::string_view block, TarField field) {
  return leading_number<std::uint64_t>(tar_text(block, field), 8);
}

// Sums the bytes, with spaces in place of the checksum.
std::uint64_t tar_checksum(std::string block) {
  block.replace(kTarChecksum.at, kTarChecksum.size, kTarChecksum.size, ' ');
  std::uint64_t sum = 0;
  for (const char byte : block) sum += static_cast<unsigned char>(byte);
  return sum;
}

bool put_tar_name(std::string& block, std::string_view name) {
  if (put_tar_text(block, kTarName, name)) return true;
  const std::size_t slash = name.rfind('/', kTarPrefix.size);
  return slash != name.npos && put_tar_text(block, kTarPrefix, name.substr(0, slash)) &&
         put_tar_text(block, kTarName, name.substr(slash + 1));
}

}  // namespace

Result<std::string> encode_tar_header(const TarEntry& entry) {
  std::string block(kTarBlock, '\0');
  const bool fits =
      put_tar_name(block, entry.name) && put_tar_number(block, kTarMode, entry.mode) &&
      put_tar_number(block, kTarUid, 0) && put_tar_number(block, kTarGid, 0) &&
      put_tar_number(block, kTarSize, entry.size) &&
      put_tar_number(block, kTarTime, entry.modified_s) &&
      put_tar_text(block, kTarType, entry.is_directory ? "5" : "0") &&
      put_tar_text(block, kTarMagic, "ustar") && put_tar_text(block, kTarVersion, "00") &&
      put_tar_text(block, kTarUser, entry.user) && put_tar_text(block, kTarGroup, entry.group);
  if (!fits || !put_tar_number(block, kTarChecksum, tar_checksum(block)))
    return failure(
        "'{}' does not fit into a tar file: a name may have 100 bytes, the name of its owner 32, "
        "and a file less than 8 GB",
        entry.name);
  return block;
}

Result<TarEntry> decode_tar_header(std::string_view block) {
  if (block.size() != kTarBlock || !tar_text(block, kTarMagic).starts_with("ustar") ||
      tar_number(block, kTarChecksum) != tar_checksum(std::string(block)))
    return failure("a tar header is missing or damaged");
  TarEntry entry;
  const std::string prefix = tar_text(block, kTarPrefix);
  entry.name = (prefix.empty() ? "" : prefix + "/") + tar_text(block, kTarName);
  entry.is_directory = tar_text(block, kTarType) == "5";
  if (entry.is_directory && entry.name.ends_with('/')) entry.name.pop_back();
  const auto size = tar_number(block, kTarSize);
  if (!size || (entry.is_directory ? *size != 0 : tar_text(block, kTarType) != "0"))
    return failure("'{}' is neither a regular file nor a directory", entry.name);
  entry.size = *size;
  entry.mode = static_cast<std::uint32_t>(tar_number(block, kTarMode).value_or(0));
  entry.user = tar_text(block, kTarUser);
  entry.group = tar_text(block, kTarGroup);
  entry.modified_s = tar_number(block, kTarTime).value_or(0);
  return entry;
}

std::size_t tar_padding(std::uint64_t size) {
  return (kTarBlock - size % kTarBlock) % kTarBlock;
}

}  // namespace tandemq
