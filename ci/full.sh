#!/usr/bin/env bash
# Every check, in the pieces of ci/pieces.toml. It skips a piece that has passed on today's inputs, so it resumes. See --help.
source "$(dirname "$0")/env.sh"
need_python
exec ci/pieces.py full "$@"
