# Creates local Maven repositories for .ci/run and dev/try-release, which source this file.
# shellcheck shell=bash

# The new repository has the libraries that the user has downloaded, and no artifact of this project. Maven rewrites
# its metadata files in place, so only jars and POMs are shared.
create_maven_repository() ( # absolute path
  mkdir "$1"
  cd ~/.m2/repository 2>/dev/null || return 0
  # Hard links work only within one file system.
  copy_libraries --link --target-directory "$1" 2>/dev/null || copy_libraries --remove-destination --target-directory "$1"
)

# Adds the libraries that Maven has downloaded to the user's repository, so that the next run need not download them.
# Only a hard link appears atomically to a concurrent Maven, so a repository on another file system adds nothing.
keep_downloaded_libraries() ( # absolute path
  cd "$1" && copy_libraries --link --no-clobber --target-directory ~/.m2/repository 2>/dev/null || true
)

copy_libraries() { # options of cp
  find . -name 'sierra*' -prune -o \( -name '*.jar' -o -name '*.pom' \) -exec cp --parents "$@" {} +
}
