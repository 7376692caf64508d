# Computes the key of a check, and stores the passes of this machine. Sourced in the project's root.
#
# A key covers the content of the check's inputs, every file that no check names as an input, and the output of
# describe_machine. A record is a file that is named after the key, and lists what the check skipped.
# shellcheck shell=bash

records=${XDG_CACHE_HOME:-$HOME/.cache}/sierradb/checks
# A pathspec for each file or folder that some check names.
exclude_claimed=()

# The input "." means that a check reads every file. That claims no file, so a new folder still changes every key.
claim() { # inputs
  local input
  for input; do
    [ "$input" = . ] || exclude_claimed+=(":(exclude)$input")
  done
}

# Includes untracked files, except for the build output that .gitignore lists.
list_files() { # pathspecs
  git ls-files -z --cached --others --exclude-per-directory=.gitignore -- "$@"
}

# Writes a tar archive that depends only on the names, contents and executable bits of the listed files.
archive_files() {
  LC_ALL=C sort -zu | tar --create --format=gnu --mtime=@0 --owner=0 --group=0 --numeric-owner --mode=go=u,go-w \
    --ignore-failed-read --warning=no-failed-read --warning=no-file-changed --null --files-from=-
}

list_inputs() { # inputs
  list_files "$@" && list_files . "${exclude_claimed[@]}"
}

key_of() { # inputs
  { describe_machine && list_inputs "$@" | archive_files; } | sha256sum | cut -d ' ' -f 1
}

# Unlike a key, these times also reveal a change that was reverted. A deleted file has no line.
change_times_of() { # inputs
  list_inputs "$@" | { xargs -0 stat --format '%n %z' -- 2>/dev/null || true; } | LC_ALL=C sort
}

record_of() { # check, key
  echo "$records/$1/$2"
}

# The rename keeps an interrupted run from leaving a record without its skips.
write_record() { # record, file of skips
  mkdir -p "${1%/*}"
  cp "$2" "$1.$$"
  mv "$1.$$" "$1"
}
