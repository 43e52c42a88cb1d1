#!/bin/sh
# npm's "prepare" script: builds what the package holds, for `npm pack` and for an installation from a git URL.
set -eu

# The Makefile runs `npm ci` itself, only to get its tools.
[ "${npm_command-}" != ci ] || exit 0

# For a git URL npm runs this twice in a temporary clone, first from an `npm install` of its own. That one inherits --global, and so
# replaces the directory that the package is about to be unpacked into with a link to the clone, which is deleted afterwards.
if [ -n "${_PACOTE_NO_PREPARE_-}" ]; then
  target=$(npm root --global)/xcatha
  if [ -L "$target" ] && [ "$(readlink -f "$target")" = "$(pwd -P)" ]; then
    rm "$target"
    mkdir "$target"
  fi
  exit 0
fi

# The tools are installed into this tree, whatever the calling npm was told. Its standard output may be JSON.
export npm_config_global=false npm_config_location=project npm_config_include=dev npm_config_dry_run=false
exec make --no-print-directory npm-tree >&2
