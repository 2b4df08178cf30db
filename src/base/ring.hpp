// Ring: a FIFO queue that grows by doubling and frees its memory when it has drained. Unlike an
// empty std::deque, an empty Ring takes 32 bytes and no allocation, which matters with a million
// sessions. A long ring consists of chunks, so it grows without moving most of its elements.
//
// Index 0 is the oldest element. Erasing an element far from the front leaves a gap, and there is
// at most one gap, so erasing many elements in order moves each remaining one only once.
// Not thread-safe.
#pragma once

#include "base/ensure.hpp"

#include <cstddef>
#include <cstdint>
#include <utility>

namespace tandemq {

template <class T, std::uint32_t kChunk = 1'024>
class Ring {
  static_assert((kChunk & (kChunk - 1)) == 0, "a power of two");

 public:
  Ring() = default;
  ~Ring() { free(); }
  Ring(Ring&& from) noexcept { swap(from); }
  Ring& operator=(Ring&& from) noexcept {
    Ring taken(std::move(from));
    swap(taken);
    return *this;
  }

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] bool empty() const { return size_ == 0; }
  // Return element `i`, where 0 is the oldest. In a large translation unit g++ would not inline
  // these, and each message uses them a dozen times.
  [[gnu::always_inline]] T& operator[](std::size_t i) { return in_slot(slot_of(i)); }
  [[gnu::always_inline]] const T& operator[](std::size_t i) const { return in_slot(slot_of(i)); }
  T& front() { return (*this)[0]; }
  const T& front() const { return (*this)[0]; }
  T& back() { return (*this)[size_ - 1]; }

  void push_back(T&& value) {
    if (size_ + gap_ == capacity_) make_room();
    const std::size_t slot = slot_of(size_);
    if (is_long() && chunks_[slot / kChunk] == nullptr) chunks_[slot / kChunk] = new T[kChunk];
    in_slot(slot) = std::move(value);
    ++size_;
    if (!is_long()) __builtin_prefetch(&slots_[slot_of(size_ + 1)]);
  }

  void pop_front() { erase(0); }

  // Removes element `i` and keeps the order of the others. This is cheap near the front, and near
  // the element that was erased last.
  void erase(std::size_t i) {
    ENSURE(i < size_, "only what is in the ring can be removed");
    if (i < kNear) {
      erase_near(i);
    } else {
      erase_far(i);
    }
    --size_;
    if (gap_at_ == size_) gap_ = 0;  // A gap after the last element is just free space.
    if (size_ == 0 && capacity_ > kKeptWhenEmpty) *this = Ring{};
  }

  void clear() { *this = Ring{}; }

  void swap(Ring& other) noexcept {
    std::swap(slots_, other.slots_);  // This also swaps `chunks_`.
    std::swap(capacity_, other.capacity_);
    std::swap(head_, other.head_);
    std::swap(size_, other.size_);
    std::swap(gap_at_, other.gap_at_);
    std::swap(gap_, other.gap_);
  }

 private:
  static constexpr std::uint32_t kKeptWhenEmpty = 32;
  static constexpr std::size_t kNear = 128;  // Moving this many elements costs next to nothing.

  [[nodiscard, gnu::always_inline]] std::size_t slot_of(std::size_t i) const {
    return (head_ + i + (i < gap_at_ ? 0 : gap_)) & (capacity_ - 1);
  }
  [[nodiscard, gnu::always_inline]] T& in_slot(std::size_t slot) const {
    return is_long() ? chunks_[slot / kChunk][slot % kChunk] : slots_[slot];
  }
  [[nodiscard]] bool is_long() const { return capacity_ > kChunk; }

  // Erases element `i` by moving the elements before it.
  void erase_near(std::size_t i) {
    for (; i > 0; --i) (*this)[i] = std::move((*this)[i - 1]);
    in_slot(head_) = T{};
    ++head_;
    if (gap_ > 0 && --gap_at_ == 0) head_ += std::exchange(gap_, 0);
    head_ &= capacity_ - 1;
  }

  // Erases element `i` by moving the gap (the unused slots inside the ring) to its position. The
  // gap grows by one slot.
  void erase_far(std::size_t i) {
    const std::size_t mask = capacity_ - 1;
    const auto at = static_cast<std::uint32_t>(i);
    if (gap_ == 0) gap_at_ = at;
    for (; gap_at_ < at; ++gap_at_)
      in_slot((head_ + gap_at_) & mask) = std::move(in_slot((head_ + gap_at_ + gap_) & mask));
    for (; gap_at_ > at + 1; --gap_at_)
      in_slot((head_ + gap_at_ - 1 + gap_) & mask) =
          std::move(in_slot((head_ + gap_at_ - 1) & mask));
    (*this)[i] = T{};
    gap_at_ = at;
    ++gap_;
  }

  // Makes room for one element: grows the ring if it is nearly full, and otherwise closes the gap.
  void make_room() {
    const bool grows = size_ >= capacity_ - capacity_ / 8;
    if (capacity_ < kChunk) return resize(capacity_ == 0 ? 2 : grows ? capacity_ * 2 : capacity_);
    if (grows) return add_chunks();
    for (std::size_t i = gap_at_; i < size_; ++i)
      in_slot((head_ + i) & (capacity_ - 1)) = std::move((*this)[i]);
    gap_ = 0;
  }

  void resize(std::uint32_t capacity) {
    auto* const slots = new T[capacity];
    for (std::uint32_t i = 0; i < size_; ++i) slots[i] = std::move((*this)[i]);
    delete[] slots_;
    slots_ = slots;
    capacity_ = capacity;
    head_ = 0;
    gap_ = 0;
  }

  // Doubles the capacity of a full ring. The chunks are reordered to begin with the head. The
  // head's chunk also holds the newest elements, which move to a new chunk.
  void add_chunks() {
    const std::size_t count = capacity_ / kChunk;
    const std::size_t first = head_ / kChunk;
    auto** const chunks = new T* [2 * count] {};
    for (std::size_t i = 0; i < count; ++i)
      chunks[i] = is_long() ? chunks_[(first + i) % count] : slots_;
    if (is_long()) delete[] chunks_;
    head_ %= kChunk;
    if (head_ > 0) chunks[count] = new T[kChunk];
    for (std::size_t i = 0; i < head_; ++i) chunks[count][i] = std::move(chunks[0][i]);
    chunks_ = chunks;
    capacity_ *= 2;
  }

  void free() {
    if (!is_long()) return delete[] slots_;
    for (std::size_t i = 0; i < capacity_ / kChunk; ++i) delete[] chunks_[i];
    delete[] chunks_;
  }

  // One pointer for both, so that the ring of an idle session stays small.
  union {
    T* slots_ = nullptr;  // The array, if the capacity is at most kChunk.
    T** chunks_;          // Otherwise the chunks. A chunk is null until it is first used.
  };
  std::uint32_t capacity_ = 0;  // Zero or a power of two.
  std::uint32_t head_ = 0;
  std::uint32_t size_ = 0;
  std::uint32_t gap_at_ = 0;  // The index of the element that follows the gap.
  std::uint32_t gap_ = 0;     // The size of the gap in slots, usually 0.
};

}  // namespace tandemq
