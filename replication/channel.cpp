#include "replication/channel.hpp"

#include "access/lines.hpp"
#include "base/ensure.hpp"
#include "base/fmt.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace tandemq {
namespace {

constexpr ByteView kChannelMagic = "TMQR";
constexpr std::size_t kGreetingHeadBytes = 6;  // Magic | u16 length.
constexpr std::size_t kLengthBytes = 4;
constexpr std::size_t kIdBytesMax = 255;
// Replaces the acceptor's proof if the dialler's was wrong, so that both nodes log the cause.
constexpr std::array<char, kSha256Size> kNoProof{};
// A buffer that a huge frame has grown beyond this size is freed.
constexpr std::size_t kBufferBytesKept = 4U << 20U;

struct Greeting {
  std::uint16_t oldest = 0;
  std::uint16_t newest = 0;
  std::uint8_t side = 0;
  ByteView cluster;
  ByteView node;
  ByteView nonce;
};

template <std::size_t size>
ByteView view_of(const std::array<char, size>& bytes) {
  return {bytes.data(), size};
}

ByteView u8_bytes(Reader& reader) {
  const std::size_t size = reader.u8();
  return reader.bytes(size);
}

Greeting read_greeting(Reader& reader) {
  Greeting greeting;
  greeting.oldest = reader.u16();
  greeting.newest = reader.u16();
  greeting.side = reader.u8();
  greeting.cluster = u8_bytes(reader);
  greeting.node = u8_bytes(reader);
  greeting.nonce = reader.bytes(kNonceBytes);
  return greeting;
}

std::string greeting_of(Channel::Side side, const Channel::Identity& us) {
  std::string fields;
  Writer writer(fields);
  writer.u16(kProtocolOldest);
  writer.u16(kProtocolNewest);
  writer.u8(static_cast<std::uint8_t>(side));
  for (const std::string* id : {&us.cluster, &us.node}) {
    ENSURE(id->size() <= kIdBytesMax, "the id of a cluster or node has at most 255 bytes");
    writer.u8(static_cast<std::uint8_t>(id->size()));
    writer.bytes(*id);
  }
  ENSURE(us.nonce.size() == kNonceBytes, "a nonce has 32 bytes");
  writer.bytes(us.nonce);
  std::string greeting(kChannelMagic);
  Writer(greeting).u16_bytes(fields);
  return greeting;
}

Channel::Side other(Channel::Side side) {
  return side == Channel::Side::dialler ? Channel::Side::acceptor : Channel::Side::dialler;
}

std::string name(Channel::Side side) {
  return side == Channel::Side::dialler ? "dialler" : "acceptor";
}

bool is_node_id(ByteView id) {
  return !id.empty() &&
         std::all_of(id.begin(), id.end(), [](char c) { return c > ' ' && c < 127; });
}

// Returns why the greeting is unacceptable, or an empty string. `rest` holds the bytes after the
// known fields. A newer version may have added fields, or changed any after the version range.
std::string mismatch(const Greeting& theirs, const Reader& rest, Channel::Side side,
                     const Channel::Identity& us) {
  if (theirs.oldest > kProtocolNewest || theirs.newest < kProtocolOldest)
    return fmt::format(
        "speaks the versions {} to {} of the replication protocol, we speak {} to {}",
        theirs.oldest, theirs.newest, kProtocolOldest, kProtocolNewest);
  if (!rest.ok() || theirs.oldest > theirs.newest ||
      (rest.size() > 0 && theirs.newest <= kProtocolNewest))
    return "sent a greeting whose fields do not fit their length";
  if (theirs.nonce == us.nonce)
    return "sent our own greeting back to us: something reflects the connection";
  if (theirs.cluster != us.cluster)
    return fmt::format(
        "belongs to the cluster {}, we belong to {}: set the same cluster.id on both nodes, or put "
        "the address of the right node into replication.peer",
        in_quotes(theirs.cluster), in_quotes(us.cluster));
  if (!is_node_id(theirs.node)) return "has a node.id that is not valid: " + in_quotes(theirs.node);
  if (theirs.node == us.node)
    return fmt::format(
        "has our own node.id, {}: if replication.peer is an address of this node, put the other "
        "node's there; otherwise give the two nodes different ones",
        in_quotes(us.node));
  if (theirs.side != static_cast<std::uint8_t>(other(side)))
    return fmt::format("acts as the {} of the connection, and so does this node", name(side));
  return {};
}

void release_if_large(std::string& buffer) {
  if (buffer.capacity() > kBufferBytesKept) std::string().swap(buffer);
}

}  // namespace

Channel::Channel(Side side, Identity us)
    : side_(side), us_(std::move(us)), greetings_(greeting_of(side_, us_)) {
  output_.own() = greetings_;
}

void Channel::take_output(std::string& out) {
  for (const std::size_t begin = out.size(); out.size() - begin < output_.size();)
    out.append(output_.piece_at(out.size() - begin));
  output_.clear();
  release_if_large(output_.own());
}

void Channel::take_output(SplicedBytes& out) {
  out.clear();
  release_if_large(out.own());
  std::swap(out, output_);
}

Result<void> Channel::receive(ByteView bytes, const std::function<void(Frame&&)>& visit) {
  if (phase_ == Phase::failed) return failure(error_);
  while (true) {
    // A step that is complete in `bytes` is processed in place. Otherwise input_ gets only the
    // bytes that the step lacks, so that no byte is copied twice.
    const bool begun = input_.received > 0;
    const ByteView have = begun ? ByteView(input_.buffer.get(), input_.received) : bytes;
    const auto size = step_size(have);
    if (!size) return fail(size.error().text);
    if (have.size() >= *size) {
      const auto taken = on_step(have.substr(0, *size), visit);
      if (!taken) return fail(taken.error().text);
      if (!begun) bytes.remove_prefix(*size);
      input_ = {};
    } else if (bytes.empty()) {
      return {};
    } else {
      keep_input(bytes, *size);
    }
  }
}

void Channel::keep_input(ByteView& bytes, std::size_t size) {
  if (input_.received == input_.size) {
    // The size is not authentic before the tag is checked, so a huge buffer grows with its content.
    size = std::min(size, std::max(kBufferBytesKept, 2 * input_.received));
    std::shared_ptr<char[]> buffer = std::make_unique_for_overwrite<char[]>(size);
    std::copy_n(input_.buffer.get(), input_.received, buffer.get());
    input_ = {std::move(buffer), size, input_.received};
  }
  const std::span<char> space = input_space();
  const std::size_t count = std::min(bytes.size(), space.size());
  if (bytes.data() != space.data()) bytes.copy(space.data(), count);
  input_.received += count;
  bytes.remove_prefix(count);
}

void Channel::send(const Frame& frame) {
  ENSURE(is_open(), "a frame goes to a peer that has proved itself");
  std::string& own = output_.own();
  const std::size_t begin = own.size();
  const std::size_t size_before = output_.size();
  Writer writer(own);
  writer.u32(0);
  if (version_ == 9) {
    protocol_9_.write(writer, frame);
  } else if (sent_) {
    write_frame(writer, frame);  // The tag needs the frame in one piece.
  } else {
    write_frame(output_, frame);
  }
  const std::size_t size = output_.size() - size_before - kLengthBytes;
  if (size == 0) return own.resize(begin);
  ENSURE(size <= kFrameBytesMax, "a frame is cut before it is too large for the peer");
  std::string length;
  Writer(length).u32(static_cast<std::uint32_t>(size));
  own.replace(begin, kLengthBytes, length);
  if (sent_) own.append(view_of(sent_->next(ByteView(own).substr(begin))));
}

Result<std::size_t> Channel::step_size(ByteView have) const {
  Reader reader(have);
  if (phase_ == Phase::proof) return kSha256Size;
  if (phase_ == Phase::greeting) {
    if (have.size() < kGreetingHeadBytes) return kGreetingHeadBytes;
    if (reader.bytes(kChannelMagic.size()) != kChannelMagic)
      return failure("does not greet as a tandemq node: is this another protocol?");
    const std::size_t size = kGreetingHeadBytes + reader.u16();
    if (size > kHandshakeBytesMax)
      return failure("announces a greeting of {} bytes, at most {} are allowed", size,
                     kHandshakeBytesMax);
    return size;
  }
  if (have.size() < kLengthBytes) return kLengthBytes;
  const std::size_t size = reader.u32();
  if (size > kFrameBytesMax)
    return failure("announces a frame of {} bytes, at most {} are allowed", size, kFrameBytesMax);
  return kLengthBytes + size + (received_ ? kTagBytes : 0);
}

Result<void> Channel::on_step(ByteView step, const std::function<void(Frame&&)>& visit) {
  switch (phase_) {
    case Phase::greeting:
      return on_greeting(step);
    case Phase::proof:
      return on_proof(step);
    case Phase::open:
      return on_frame(step, visit);
    case Phase::failed:
      break;
  }
  return failure(error_);
}

Result<void> Channel::on_greeting(ByteView step) {
  Reader reader(step.substr(kGreetingHeadBytes));
  const Greeting theirs = read_greeting(reader);
  if (is_node_id(theirs.node)) peer_ = theirs.node;
  if (const std::string why = mismatch(theirs, reader, side_, us_); !why.empty())
    return failure(why);
  version_ = std::min(kProtocolNewest, theirs.newest);
  if (const auto own = us_.secrets_of ? us_.secrets_of(peer_) : std::vector<std::string>();
      !own.empty()) {
    us_.secret = own.front();
    us_.other_secret = own.back();
  }
  if (side_ == Side::dialler) {
    greetings_.append(step);
    output_.own().append(proof_of(side_));
  } else {
    greetings_.insert(0, step);
  }
  phase_ = Phase::proof;
  return {};
}

Result<void> Channel::on_proof(ByteView step) {
  bool proved = equal_in_constant_time(step, proof_of(other(side_)));
  if (!proved && side_ == Side::acceptor && !us_.other_secret.empty()) {
    us_.secret.swap(us_.other_secret);
    proved = equal_in_constant_time(step, proof_of(other(side_)));
  }
  // The dialler has proved itself first: an attacker gets no data for guessing the secret.
  if (side_ == Side::acceptor)
    output_.own().append(proved ? proof_of(side_) : std::string(view_of(kNoProof)));
  if (!proved)
    return failure("does not know our secret: copy the same replication.secret_file to both nodes");
  if (below_.empty()) {
    sent_.emplace(tags_of(side_));
    received_.emplace(tags_of(other(side_)));
  }
  phase_ = Phase::open;
  return {};
}

Result<void> Channel::on_frame(ByteView step, const std::function<void(Frame&&)>& visit) {
  const std::uint64_t number = frames_received_++;
  const ByteView frame = step.substr(0, step.size() - (received_ ? kTagBytes : 0));
  const auto refuse = [number](const std::string& why) {
    return failure("sent frame {}{}", number, why);
  };
  if (received_ &&
      !equal_in_constant_time(step.substr(frame.size()), view_of(received_->next(frame))))
    return refuse(" with a wrong tag: it is damaged, out of order or forged");
  if (version_ == 9) {
    auto read = Protocol9::read(frame.substr(kLengthBytes));
    if (!read) return refuse(" that is not valid: " + read.error().text);
    for (Frame& one : *read) visit(std::move(one));
    return {};
  }
  auto read = read_frame(frame.substr(kLengthBytes), input_.buffer);
  if (!read) return refuse(" that is not valid: " + read.error().text);
  visit(std::move(*read));
  return {};
}

std::string Channel::proof_of(Side side) const {
  return hmac_sha256(us_.secret,
                     fmt::format("tandemq proof of the {}{}{}", name(side), greetings_, below_));
}

Channel::Tags Channel::tags_of(Side sender) const {
  const std::string label = "tandemq frames of the " + name(sender);
  return {HmacSha256(hmac_sha256(us_.secret, label + greetings_ + below_)), 0};
}

std::array<char, Channel::kTagBytes> Channel::Tags::next(ByteView frame) {
  std::string prefix;
  Writer(prefix).u64(number++);
  hmac.add(prefix);
  hmac.add(frame);
  const auto whole = hmac.finish();
  std::array<char, kTagBytes> tag{};
  std::copy_n(whole.begin(), tag.size(), tag.begin());
  return tag;
}

Result<void> Channel::fail(const std::string& why) {
  error_ =
      fmt::format("the peer {}{}", peer_.empty() ? std::string() : in_quotes(peer_) + " ", why);
  phase_ = Phase::failed;
  return failure(error_);
}

}  // namespace tandemq
