#!/bin/sh
# Fails on an x86 processor that cannot run Bun, and so neither the xcatha executable: it would die with "Illegal instruction".
# Other architectures have no "flags" line, and a chroot may have no /proc: both pass.
flags=$(grep -m 1 '^flags' /proc/cpuinfo 2>/dev/null) || exit 0
missing=
for flag in ssse3 sse4_1 sse4_2 popcnt; do
  case "$flags " in
    *" $flag "*) ;;
    *) missing="$missing $flag" ;;
  esac
done
[ -z "$missing" ] && exit 0
cat >&2 <<END
xcatha: the executable needs an x86-64-v2 processor, and this one lacks:$missing. Nothing was installed or replaced.
xcatha: in a virtual machine, choose a CPU model other than qemu64 or kvm64, such as "host" or Nehalem.
xcatha: or use the build for Node 26 or later: run "make deb RUNTIME=node" (or rpm) on a newer machine, and install that package here.
END
exit 1
