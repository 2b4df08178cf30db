// SliceIsOver: the question by which pure code learns that its owner needs the thread back, so that
// long work stops and continues later. Without a function, the work runs to its end.
#pragma once

#include <functional>

namespace tandemq {

using SliceIsOver = std::function<bool()>;

}  // namespace tandemq
