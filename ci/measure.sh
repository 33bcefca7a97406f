#!/usr/bin/env bash
# Measures those figures of the manual whose inputs have changed. It needs an idle machine, and has the options of ci/full.sh.
source "$(dirname "$0")/env.sh"
need_python
PYTHONDONTWRITEBYTECODE=1 exec ci/pieces.py measure "$@"
