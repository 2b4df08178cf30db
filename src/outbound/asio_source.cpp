// Asio's own code, compiled once here instead of in every file (ASIO_SEPARATE_COMPILATION).
// Asio uses aligned_alloc() only if libstdc++ is included first, as it is in our other files.
#include <cstdlib>

#include <asio/impl/src.hpp>
#include <asio/ssl/impl/src.hpp>
