#include "access/login_memory.hpp"

#include "base/fmt.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

HmacSha256 hmac_of(std::string_view secret, std::string_view salt) {
  return HmacSha256(hmac_sha256(secret, std::string("tandemq verified logins").append(salt)));
}

}  // namespace

bool LoginMemory::Recent::put(const LoginDigest& digest) {
  const bool known = old_.erase(digest) > 0;
  if (!young_.insert(digest).second) return false;
  if (young_.size() >= half_) old_ = std::exchange(young_, {});
  return !known;
}

bool LoginMemory::Recent::find(const LoginDigest& digest) {
  if (young_.contains(digest)) return true;
  if (!old_.contains(digest)) return false;
  put(digest);
  return true;
}

void LoginMemory::Recent::erase(const LoginDigest& digest) {
  young_.erase(digest);
  old_.erase(digest);
}

void LoginMemory::Recent::append_to(std::vector<LoginDigest>& out) const {
  out.insert(out.end(), old_.begin(), old_.end());
  out.insert(out.end(), young_.begin(), young_.end());
}

LoginMemory::LoginMemory(std::string secret, std::string salt)
    : secret_(std::move(secret)), salt_(std::move(salt)), hmac_(hmac_of(secret_, salt_)) {}

LoginDigest LoginMemory::digest_of(std::initializer_list<std::string_view> parts) {
  // Prefix each part with its size, so that different parts cannot give the same input.
  for (const std::string_view part : parts) {
    hmac_.add(fmt::format("{}:", part.size()));
    hmac_.add(part);
  }
  const auto whole = hmac_.finish();
  LoginDigest digest;
  std::copy_n(whole.begin(), digest.size(), digest.begin());
  return digest;
}

LoginMemory::Verdict LoginMemory::find(const LoginDigest& digest) {
  if (valid_.find(digest)) return Verdict::valid;
  return invalid_.find(digest) ? Verdict::invalid : Verdict::unknown;
}

bool LoginMemory::put(const LoginDigest& digest, bool valid) {
  (valid ? invalid_ : valid_).erase(digest);
  const bool is_new = (valid ? valid_ : invalid_).put(digest);
  if (is_new && valid && shares_ && unshared_.size() < kValidMax) unshared_.push_back(digest);
  if (is_new && valid) save({digest.data(), digest.size()});
  return is_new;
}

void LoginMemory::restore(std::string_view saved, Saver saver) {
  if (saved.size() >= kSaltSize) {
    set_salt(std::string(saved.substr(0, kSaltSize)));
    learn(saved.substr(kSaltSize));
    // Digests that are appended after an incomplete one could not be read again.
    if ((saved.size() - kSaltSize) % sizeof(LoginDigest) == 0) saved_bytes_ = saved.size();
  }
  saver_ = std::move(saver);
}

void LoginMemory::save(std::string_view digests) {
  if (!saver_ || digests.empty()) return;
  if (saved_bytes_ > 0 && saved_bytes_ + digests.size() <= kSavedBytesMax) {
    saved_bytes_ += digests.size();
    return saver_(digests, false);
  }
  std::vector<LoginDigest> all;
  valid_.append_to(all);
  std::string bytes = salt_;
  for (const LoginDigest& digest : all) bytes.append(digest.data(), digest.size());
  saved_bytes_ = bytes.size();
  saver_(bytes, true);
}

void LoginMemory::begin_sharing() {
  end_sharing();
  shares_ = true;
  valid_.append_to(unshared_);
}

void LoginMemory::end_sharing() {
  shares_ = false;
  unshared_.clear();
}

std::string LoginMemory::take_unshared(std::size_t count_max) {
  std::string digests;
  for (; count_max > 0 && !unshared_.empty(); --count_max, unshared_.pop_back())
    digests.append(unshared_.back().data(), unshared_.back().size());
  return digests;
}

void LoginMemory::set_salt(std::string salt) {
  if (salt == salt_) return;
  Saver saver = std::move(saver_);
  *this = LoginMemory(std::move(secret_), std::move(salt));
  saver_ = std::move(saver);
}

void LoginMemory::learn(std::string_view digests) {
  std::string added;
  LoginDigest digest;
  for (; digests.size() >= digest.size(); digests.remove_prefix(digest.size())) {
    std::copy_n(digests.begin(), digest.size(), digest.begin());
    if (valid_.put(digest)) added.append(digest.data(), digest.size());
  }
  save(added);
}

}  // namespace tandemq
