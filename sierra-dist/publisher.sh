# What bin/release does with publisher.properties; for sourcing by it.
# shellcheck shell=bash

declare -A publisher

read_publisher() { # root of the project
  local name value
  for name in address source group image contact; do
    value=$(sed -n "s/^$name *= *//p" "$1/sierra-dist/publisher.properties" | tr -d '\r')
    [[ $value =~ ^[[:alnum:]@:/._+~-]+$ ]] \
      || refuse "sierra-dist/publisher.properties: expected letters, digits and @:/._+~- for $name, got '$value'"
    publisher[$name]=$value
  done
  [[ ${publisher[source]} =~ ^https://[^/]+/[^/]+/[^/]+$ && ${publisher[source]} != *.git ]] \
    || refuse "sierra-dist/publisher.properties: expected https://HOST/OWNER/NAME for source, got '${publisher[source]}'"
  [[ ${publisher[image]} =~ ^[^/]+[.:][^/]+/ ]] \
    || refuse "sierra-dist/publisher.properties: expected REGISTRY/NAME for image, got '${publisher[image]}'"
}

# Writes the values into the checkout in the current directory. Java's packages keep their names.
write_publisher() {
  local name
  for name in address source contact; do
    sed -i "s|\${publisher\.$name}|${publisher[$name]}|" pom.xml
  done
  git grep -lzE 'io\.sierra(</groupId>|:sierra)' -- '*.xml' '*.md' '*.gradle' \
    | xargs -0 sed -i -E "s#io\.sierra(</groupId>|:sierra)#${publisher[group]}\1#g"
}

github_api() {
  local host
  IFS=/ read -r _ _ host _ <<<"${publisher[source]}"
  if [ "$host" = github.com ]; then echo https://api.github.com; else echo "https://$host/api/v3"; fi
}

# Has JReleaser publish the files in a folder on GitHub, from the checkout in the current directory. A dry run gets
# no secret and no real address.
run_jreleaser() ( # folder, --dry-run
  local host owner name api is_dry=false
  IFS=/ read -r _ _ host owner name <<<"${publisher[source]}"
  api=$(github_api)
  if [ "${2:-}" = --dry-run ]; then
    is_dry=true
    api=https://example.invalid/api/v3
    export JRELEASER_GITHUB_TOKEN=none
  fi
  git remote set-url origin "${publisher[source]}.git" # JReleaser reads it
  sed "s|@folder@|$1|; s|@host@|$host|; s|@api@|$api|; s|@owner@|$owner|; s|@name@|$name|; s|@group@|${publisher[group]}|" \
    sierra-dist/jreleaser.yml >target/jreleaser.yml
  ./mvnw --non-recursive jreleaser:full-release -Djreleaser.config.file=target/jreleaser.yml "-Djreleaser.dry.run=$is_dry"
)
