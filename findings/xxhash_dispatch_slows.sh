#!/bin/bash
# libxxhash 0.8.1 (Debian, x86-64) can choose AVX2 or AVX-512 at run time, through the functions of
# xxh_x86dispatch.h. After hashing more than 240 bytes, XXH3_64bits_withSeed_dispatch() returns without
# vzeroupper. On Intel processors, unrelated code that mixes SSE and AVX instructions then runs much more
# slowly, until something else clears the registers. The hash itself is correct, and is faster.
#
# The script reads the state of the registers with xgetbv, so it needs AVX2 but no timing. It also prints
# the time of a loop around memset(): 6 ms before the call and 119 ms after it on a Xeon.
# Expected before the test: the function leaves the upper halves clear, as compiled AVX code does.
# Workaround: call the plain function, or execute vzeroupper after each call.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
apt-get download -q libxxhash0=0.8.1-1 libxxhash-dev=0.8.1-1 > /dev/null 2>&1
for package in ./*.deb; do dpkg -x "$package" root; done

cat > probe.c <<'C'
#include <stdio.h>
#include <string.h>
#include <time.h>
#define XXH_DISPATCH_DISABLE_REPLACE
#include <xxh_x86dispatch.h>

static char bytes[4096];

static int is_dirty_after(const char* name, XXH64_hash_t (*hash)(const void*, size_t, XXH64_hash_t)) {
  unsigned in_use, high;
  const clock_t began = clock();
  __asm__ volatile("vzeroupper");
  hash(bytes, sizeof bytes, 1);
  __asm__ volatile("xgetbv" : "=a"(in_use), "=d"(high) : "c"(1));
  for (int i = 0; i < 1000000; ++i) {
    memset(bytes, 0, 3);
    __asm__ volatile("pxor %%xmm1, %%xmm1" ::: "xmm1");
  }
  const long ms = (clock() - began) / (CLOCKS_PER_SEC / 1000);
  printf("%s: upper halves %s, loop %ld ms\n", name, in_use & 4 ? "in use" : "clear", ms);
  return (in_use & 4) != 0;
}

int main(void) {
  XXH3_64bits_withSeed_dispatch(bytes, sizeof bytes, 1);  // The first call detects the processor.
  return is_dirty_after("plain", XXH3_64bits_withSeed) ||
         !is_dirty_after("dispatch", XXH3_64bits_withSeed_dispatch);
}
C
library=$folder/root/usr/lib/x86_64-linux-gnu
gcc -O2 -fno-builtin -Iroot/usr/include probe.c "$library/libxxhash.so.0" -Wl,-rpath,"$library" -o probe
./probe || { echo "The behaviour has changed."; exit 1; }
