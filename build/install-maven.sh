# shellcheck shell=bash disable=SC2154 # find-jdk.sh sets kurve_tools
# Installs Apache's build of Maven, because Debian's and conda-forge's are too old. Sourced by packages.sh.

maven_version=3.10.3
maven_sha512=7d3df2acfb4fd2a6e0e2bd19509e336484cc7c205e6c26bdba4cf5656a6513ee64d97e8de0350eb484b8e905c9b4b0058b9a14086293fed788599b593a3c16ff
maven_url=${KURVE_MAVEN_URL:-https://archive.apache.org/dist/maven/maven-3/$maven_version/binaries/apache-maven-$maven_version-bin.tar.gz}
maven_home=${kurve_tools%/*}/apache-maven-$maven_version

# First in the PATH, because the machine may have an older Maven.
[[ $PATH == "$maven_home/bin:"* ]] || export PATH=$maven_home/bin:$PATH

# Whether mvn has the minor version of $maven_version, or a later version.
has_maven() {
  local jdk version
  hash -r
  command -v mvn >/dev/null && jdk=$(find_jdk 2>/dev/null) || return 1
  version=$(JAVA_HOME=$jdk mvn -B --version 2>/dev/null | sed -n 's/.*Apache Maven \([0-9][0-9.]*\).*/\1/p')
  printf '%s\n' "${maven_version%.*}" "$version" | sort --check=quiet --version-sort
}

# Unpacks beside the home and then renames, so that an interrupted installation is never used.
download_maven() (
  partial=$maven_home.partial
  command -v curl >/dev/null && mkdir -p "${maven_home%/*}" || exit 1
  exec 7>"$maven_home.lock" && flock 7 || exit 1
  # Another process may have installed Maven meanwhile, and may be using it.
  if [ -x "$maven_home/bin/mvn" ]; then exit 0; fi
  echo "${0##*/}: installing Maven $maven_version from $maven_url into $maven_home" >&2
  trap 'rm -rf "$partial"' EXIT
  mkdir -p "$partial" && curl -fsSL --connect-timeout 30 --max-time 900 -o "$partial/archive" "$maven_url" || exit 1
  if [ "$(sha512sum <"$partial/archive")" != "$maven_sha512  -" ]; then
    echo "${0##*/}: $maven_url has the wrong checksum" >&2
    exit 1
  fi
  tar -xzf "$partial/archive" --no-same-owner -C "$partial" && rm -rf "$maven_home" && mv "$partial/${maven_home##*/}" "$maven_home"
)

# Prints a shell command that installs Maven in the same place.
maven_command() {
  printf 'mkdir -p %q && curl -fsSL %q | tar -xz -C %q' "${maven_home%/*}" "$maven_url" "${maven_home%/*}"
}
