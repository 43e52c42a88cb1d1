// Preloaded into a guest's kernel, so that it runs on processors with AMX.
//
// User-Mode Linux 6.1 keeps a process's vector registers in a buffer that ends before those of AMX. The host fills a short buffer, but
// takes registers back only in a complete one. Guests cannot use AMX, so the missing part is all zeros.
#define _GNU_SOURCE
#include <cpuid.h>
#include <dlfcn.h>
#include <elf.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/types.h>
#include <sys/uio.h>

static long (*host_ptrace)(enum __ptrace_request, ...);
// One buffer is enough, because a guest has one processor. It would not fit on the guest kernel's stack.
static struct iovec complete;

__attribute__((constructor)) static void prepare(void) {
  unsigned int size = 0, unused;
  __get_cpuid_count(0xd, 0, &unused, &size, &unused, &unused);
  complete = (struct iovec){calloc(1, size), size};
  host_ptrace = dlsym(RTLD_NEXT, "ptrace");
}

long ptrace(enum __ptrace_request request, ...) {
  va_list arguments;
  va_start(arguments, request);
  pid_t process = va_arg(arguments, pid_t);
  void *address = va_arg(arguments, void *);
  void *data = va_arg(arguments, void *);
  va_end(arguments);

  const struct iovec *given = data;
  if (request == PTRACE_SETREGSET && address == (void *)NT_X86_XSTATE && given->iov_len < complete.iov_len) {
    memcpy(complete.iov_base, given->iov_base, given->iov_len);
    data = &complete;
  }
  return host_ptrace(request, process, address, data);
}
