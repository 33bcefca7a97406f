#!/usr/bin/env bash
# The soak, and with --release the checks of a release, in the pieces of ci/pieces.toml. Both resume. See --help.
source "$(dirname "$0")/env.sh"
need_python
PYTHONDONTWRITEBYTECODE=1 exec ci/pieces.py full "$@"
