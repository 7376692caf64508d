# Names the inputs that .ci/run and dev/soak share, and divides the system tests into checks. Files that no check names,
# such as pom.xml, .ci, bin, dev and config, are inputs of every check.
# shellcheck shell=bash

pages=(docs README.md CHANGELOG.md CONTRIBUTING.md mkdocs.yml)
modules=(sierra-*)
# The folders outside the modules that tests and packages use.
resources=(clients deploy docker docs/examples examples)

# Prints the modules, and all modules that their POMs refer to, directly or indirectly.
with_dependencies() { # modules
  local found=("$@") index dependency
  for ((index = 0; index < ${#found[@]}; index++)); do
    for dependency in "${modules[@]}"; do
      if [[ " ${found[*]} " != *" $dependency "* ]] && grep -qF ">$dependency<" "${found[index]}/pom.xml"; then
        found+=("$dependency")
      fi
    done
  done
  printf '%s\n' "${found[@]}"
}

# Excluding "manual" omits the classes with @ReadsManual, and excluding "!manual" omits all other classes.
system_tests() { # profiles, excluded tags, modules
  local IFS=,
  ./mvnw "-P$1" verify --fail-at-end "-DexcludedGroups=$2" --projects "${*:3}"
}

check_modules() { # name, profiles, modules
  local folders
  mapfile -t folders < <(with_dependencies "${@:3}")
  check "$1" "system_tests $2 manual ${*:3}" "${folders[@]}" "${resources[@]}"
}

# Defines checks that together run every system test once.
check_system_tests() { # prefix of the names, profiles
  local module readers=() engine=() server=() libraries=()
  for module in "${modules[@]}"; do
    ! grep -rqs '^@ReadsManual' "$module/src/test" || readers+=("$module")
    case ${module#sierra-} in
      protocol | storage | backup | cluster) engine+=("$module") ;;
      server-common | consumers | tools | server) server+=("$module") ;;
      system-tests) ;;
      *) libraries+=("$module") ;;
    esac
  done
  check "$1-manual" "system_tests $2 !manual ${readers[*]}" "${pages[@]}" "${modules[@]}" "${resources[@]}"
  check_modules "$1-engine" "$2" "${engine[@]}"
  check_modules "$1-libraries" "$2" "${libraries[@]}"
  check_modules "$1-server" "$2" "${server[@]}"
  check_modules "$1-crashes" "$2" sierra-system-tests
}
