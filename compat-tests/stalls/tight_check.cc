// SPDX-License-Identifier: Apache-2.0
// tight_check lock|clock: fails if that call takes 10 ms. Only the fastest of many attempts counts,
// so a busy machine alone does not fail it.

#include <cstdio>
#include <cstring>
#include <ctime>

#include <pthread.h>
#include <sys/time.h>
#include <unistd.h>

namespace {

// The injector leaves this clock alone.
long NowMicroseconds() {
  timeval now = {};
  ::gettimeofday(&now, nullptr);
  return now.tv_sec * 1'000'000 + now.tv_usec;
}

}  // namespace

int main(int argc, char** argv) {
  const bool locks = argc > 1 && std::strcmp(argv[1], "lock") == 0;
  for (int attempt = 0; attempt < 10; ++attempt) {
    ::usleep(3000);  // longer than the gap after a stall
    const long began = NowMicroseconds();
    if (locks) {
      pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
      ::pthread_mutex_lock(&mutex);
      ::pthread_mutex_unlock(&mutex);
    } else {
      timespec time = {};
      ::clock_gettime(CLOCK_MONOTONIC, &time);
    }
    if (NowMicroseconds() - began < 10'000) return 0;
  }
  std::puts("too slow");
  return 1;
}
