#!/bin/sh
# Makes the shared disk writable once the program that lifts its guard is gone (lib/resources/shared-data/disk-guard.ts).
if [ -L /etc/xcatha.disk ]; then
  disk=$(readlink /etc/xcatha.disk)
  rm -f /etc/udev/rules.d/99-xcatha-disk.rules /etc/xcatha.disk
  [ ! -b "$disk" ] || blockdev --setrw "$disk" || echo "xcatha: $disk is still read-only" >&2
fi
