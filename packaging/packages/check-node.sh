#!/bin/sh
# Fails unless Node is at least the version in package.json. An older one fails obscurely, or builds incomplete packages.
# An argument names the Node that is to run the agents. Without one, the Node that builds is checked.
needed=$(sed -n 's/.*"node": ">=\(.*\)".*/\1/p' package.json)
found=$("${1:-node}" --version 2>/dev/null)
oldest=$(printf '%s\n' "$needed" "${found#v}" | sort -V | head -n 1)
[ "$oldest" = "$needed" ] && exit 0
if [ $# -gt 0 ]; then
    echo "xcatha: $1 is not Node $needed or later: install that, or make clean and name another one with INTERPRETER=" >&2
    exit 1
fi
cat >&2 <<END
xcatha: building needs Node $needed or later with npm, and this machine has ${found:-none}. Nothing was built or installed. To get it:
  any Linux:  unpack an archive from https://nodejs.org, and put its bin directory first in PATH
  Ubuntu:     snap install node --classic --channel=$needed
xcatha: or run "make rpm" or "make deb" on another machine: the package needs no Node.
END
exit 1
