#include "storage/journal/replayed_message.hpp"

#include "base/text.hpp"
#include "storage/journal/wire_fields.hpp"

#include <string_view>

namespace tandemq {
namespace {

constexpr std::string_view kReplayOf = "$bridge/ replay of ";

}  // namespace

void write_replayed(Writer& writer, const ReplayedMessage& replayed) {
  write_message(writer, replayed.message);
  writer.u8(replayed.is_retained ? 1 : 0);
  writer.u8(replayed.needs_routing ? 1 : 0);
  writer.varint(replayed.receivers.size());
  for (const ReplayedMessage::Receiver& receiver : replayed.receivers) {
    writer.varint_bytes(receiver.client_id);
    writer.u8(static_cast<std::uint8_t>(receiver.qos));
    writer.u8(receiver.retain ? 1 : 0);
    writer.varint(receiver.subscription_ids.size());
    for (const std::uint32_t id : receiver.subscription_ids) writer.variable_u32(id);
    writer.varint(receiver.session.size());
    for (const Mutation& mutation : receiver.session) write_mutation(writer, mutation);
  }
}

ReplayedMessage read_replayed(Reader& reader) {
  ReplayedMessage replayed{read_message(reader)};
  replayed.is_retained = reader.u8() != 0;
  replayed.needs_routing = reader.u8() != 0;
  for (std::uint64_t left = reader.varint(); left > 0 && reader.ok(); --left) {
    ReplayedMessage::Receiver& receiver = replayed.receivers.emplace_back();
    receiver.client_id = reader.varint_bytes();
    receiver.qos = read_qos(reader, reader.u8());
    if (receiver.qos == mqtt::QoS::at_most_once) reader.fail();
    receiver.retain = reader.u8() != 0;
    for (std::uint64_t ids = reader.varint(); ids > 0 && reader.ok(); --ids)
      receiver.subscription_ids.push_back(reader.variable_u32());
    for (std::uint64_t count = reader.varint(); count > 0 && reader.ok(); --count)
      receiver.session.push_back(read_mutation(reader));
  }
  return replayed;
}

void keep_first_id(Message& message) {
  message.publisher = std::string(kReplayOf) + std::to_string(number(first_id(message)));
}

MessageId first_id(const Message& message) {
  const std::string_view publisher = message.publisher;
  if (!publisher.starts_with(kReplayOf)) return message.id;
  return MessageId{
      parse_number<std::uint64_t>(publisher.substr(kReplayOf.size())).value_or(number(message.id))};
}

}  // namespace tandemq
