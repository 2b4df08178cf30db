// CPtr: a std::unique_ptr for an object that a C library allocates and frees, such as
// CPtr<X509, X509_free>. The free function is part of the type, so it takes no space.
#pragma once

#include <memory>

namespace tandemq {

template <auto kFree>
struct FreeWith {
  template <class T>
  void operator()(T* object) const {
    kFree(object);
  }
};

template <class T, auto kFree>
using CPtr = std::unique_ptr<T, FreeWith<kFree>>;

}  // namespace tandemq
