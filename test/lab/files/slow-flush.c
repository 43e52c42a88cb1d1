/* Preloaded into a node's programs. While /run/slow-flush exists, each flush of a file on a loop device takes 2 s longer. */
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <time.h>
#include <unistd.h>

enum { loop_major = 7 };

static int flush(long call, int file) {
  struct stat found;
  struct timespec left = {2, 0};
  if (access("/run/slow-flush", F_OK) == 0 && fstat(file, &found) == 0 && major(found.st_dev) == loop_major)
    while (nanosleep(&left, &left) != 0) continue;
  return syscall(call, file);
}

int fsync(int file) { return flush(SYS_fsync, file); }

int fdatasync(int file) { return flush(SYS_fdatasync, file); }
