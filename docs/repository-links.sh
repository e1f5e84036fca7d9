#!/bin/sh
# An mdBook preprocessor. Files outside of docs/ aren't part of the book, so relative links to them are rewritten: to
# $REPOSITORY_FILES if it is set, otherwise to this checkout.
set -eu

# mdBook first asks whether its renderer is supported.
if [ "${1-}" = supports ]; then exit 0; fi

# A link leaves docs/ if it begins with one "../" for each part of its page's path.
exec jq --arg files "${REPOSITORY_FILES-}" --arg checkout "$(cd .. && pwd)" '
  (if $files != "" then $files else "file://" + ($checkout | split("/") | map(@uri) | join("/")) end) as $base
  | .[1]
  | walk(
      if type == "object" and .source_path then
        ("../" * (.source_path | split("/") | length)) as $up
        | .content |= (split("](" + $up) | join("](" + $base + "/"))
      else . end
    )'
