// Preloaded into a guest's kernel: its clocks leave out the time that the lab counts as stolen (test/lab/guest/clock.ts).
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

static const int64_t second = 1000000000;
static int (*host_clock)(clockid_t, struct timespec *);
static const volatile int64_t *stolen;
// Atomic, because a signal may interrupt one reading of the clock with another.
static _Atomic int64_t last_host, last_guest;

__attribute__((constructor)) static void attach(void) {
  int file = open(getenv("LAB_STOLEN"), O_RDONLY);
  stolen = mmap(NULL, sizeof *stolen, PROT_READ, MAP_SHARED, file, 0);
  if (stolen == MAP_FAILED) abort();
  close(file);
  host_clock = dlsym(RTLD_NEXT, "clock_gettime");
}

// Stolen time is reported afterwards and in steps. The clock never goes back: it runs at a sixteenth until it has made up for a step.
static int64_t monotonic(int64_t host) {
  int64_t previous = atomic_exchange(&last_host, host), last = last_guest, next;
  int64_t least_step = previous > 0 && host > previous ? (host - previous) / 16 : 0;
  do {
    next = host - *stolen;
    if (next < last + least_step) next = last + least_step;
  } while (!atomic_compare_exchange_weak(&last_guest, &last, next));
  return next;
}

int clock_gettime(clockid_t clock, struct timespec *time) {
  if (host_clock(clock, time) != 0) return -1;
  int64_t host = time->tv_sec * second + time->tv_nsec;
  int64_t guest = clock == CLOCK_MONOTONIC ? monotonic(host) : host - *stolen;
  *time = (struct timespec){guest / second, guest % second};
  return 0;
}
