// Preloaded so that certificates expire: OpenSSL reads time(), not JavaScript's Date.
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

time_t time(time_t *result) {
  static _Thread_local long long shift_ms;
  const char *path = getenv("CLOCK_SHIFT_FILE");
  FILE *file = path ? fopen(path, "re") : NULL;
  if (file) {
    long long value;
    // The file is empty for a moment while it is rewritten.
    if (fscanf(file, "%lld", &value) == 1) shift_ms = value;
    fclose(file);
  }
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  now.tv_sec += shift_ms / 1000;
  if (result) *result = now.tv_sec;
  return now.tv_sec;
}
