#!/bin/bash
# Prints the commit that this source is of, with "-modified" if tracked files differ from it, or else "unknown".
# `git archive` and the source distribution for pip write it into the next line.
archived='$Format:%H$'
cd "$(dirname "$0")/.." || exit
if [[ $archived != *Format* ]]; then
    echo "${archived:0:12}"
elif [ -e .git ] && head=$(git rev-parse HEAD 2>/dev/null); then # not that of a repository further up
    echo "${head:0:12}$(git --no-optional-locks status --porcelain --untracked-files=no | sed 's/.*/-modified/;q')"
else
    echo unknown
fi
