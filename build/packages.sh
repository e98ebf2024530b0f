# shellcheck shell=bash
# Installs missing programs: with apt if the caller is root and apt has them, or else from conda-forge.
# Maven comes from Apache.

# shellcheck source=build/find-jdk.sh
. "$(dirname "${BASH_SOURCE[0]}")/find-jdk.sh"
case ":$PATH:" in *":$kurve_tools/bin:"*) ;; *) export PATH=$PATH:$kurve_tools/bin ;; esac
# shellcheck source=build/install-maven.sh
. "$(dirname "${BASH_SOURCE[0]}")/install-maven.sh"

# The PROGRAM:PACKAGE of a JDK that find_jdk accepts.
jdk_package=jdk:openjdk-25-jdk-headless

# need_packages PROGRAM:PACKAGE...: installs the missing programs, or prints the command that does and exits.
# PACKAGE is Debian's name. PROGRAM may be the path of any file.
need_packages() {
  install_missing "$@" && return
  echo "${0##*/}: $install_problem — $install_remedy" >&2
  exit 9
}

# The same, but on failure sets install_problem and install_remedy and returns 1.
install_missing() {
  local pair missing=() from_apt=() remaining=() needs_maven=
  for pair; do
    if is_installed "$pair"; then continue; fi
    if [ "$pair" = mvn:maven ]; then needs_maven=yes; else missing+=("$pair"); fi
  done
  if [ -n "$needs_maven" ] && ! is_installed curl:curl; then
    missing+=(curl:curl)
    is_installed /etc/ssl/certs/ca-certificates.crt || missing+=(/etc/ssl/certs/ca-certificates.crt:ca-certificates)
  fi

  if [ ${#missing[@]} != 0 ] && [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null; then
    apt-get update -qq >&2 || echo "${0##*/}: continuing with apt's old package lists" >&2
    for pair in "${missing[@]}"; do
      if apt_has "${pair##*:}"; then from_apt+=("${pair##*:}"); fi
    done
    if [ ${#from_apt[@]} != 0 ] && ! apt_install "${from_apt[@]}"; then from_apt=(); fi
  fi
  for pair in "${missing[@]}"; do
    [[ " ${from_apt[*]} " == *" ${pair##*:} "* ]] || conda_install "$pair" || remaining+=("${pair##*:}")
  done
  # Last, because only a JDK can tell the version of the machine's Maven.
  [ -z "$needs_maven" ] || has_maven || download_maven || remaining+=(maven)
  hash -r
  [ ${#remaining[@]} != 0 ] || return 0

  install_problem="missing packages: ${remaining[*]}"
  install_remedy="run this, then try again: $(install_command "${remaining[@]}")"
  return 1
}

is_installed() {
  if [ "$1" = "$jdk_package" ]; then
    find_jdk >/dev/null 2>&1
  elif [ "$1" = mvn:maven ]; then
    has_maven
  elif [[ $1 == /* ]]; then
    [ -e "${1%%:*}" ]
  else
    PATH="$PATH:/usr/sbin:/sbin" command -v "${1%%:*}" >/dev/null
  fi
}

# A package that would replace another does not count. The distribution's containerd, for example, would remove Docker.
apt_has() {
  apt-get install --simulate --no-remove -qq "$1" >/dev/null 2>&1
}

apt_install() {
  echo "${0##*/}: installing $* with apt" >&2
  DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-remove --no-install-recommends "$@" </dev/null >/dev/null
}

# Prints what to ask conda-forge for in place of a Debian package. Fails if there is no suitable build.
conda_spec() {
  case "$1" in
    "${jdk_package#*:}") echo openjdk=25 ;;
    kubernetes-helm) echo kubernetes-helm=4.2.0 ;;
    actionlint) echo actionlint=1.7.12 ;;
    cue) echo cue=0.16.1 ;;
    etcd-server) echo etcd ;;
    curl | e2fsprogs | fio | git | jq | rsync | shellcheck) echo "$1" ;;
    *) return 1 ;;
  esac
}

# micromamba's installer uses ~/.local/bin, which a running shell may not have in its PATH.
conda_client() {
  type -P micromamba || type -P mamba || type -P conda || type -P ~/.local/bin/micromamba
}

# Each package gets its own prefix, and only the wanted program is linked into the PATH.
conda_install() (
  program=${1%%:*} prefix=$kurve_tools/${1##*:}
  client=$(conda_client) && spec=$(conda_spec "${1##*:}") && mkdir -p "$kurve_tools/bin" || exit 1
  exec 7>"$kurve_tools/lock" && flock 7 || exit 1
  if [ ! -d "$prefix" ] || [ -e "$prefix.partial" ]; then
    echo "${0##*/}: installing $spec from conda-forge into $prefix" >&2
    : >"$prefix.partial"
    rm -rf "$prefix"
    if ! "$client" create -y -q -p "$prefix" --override-channels -c conda-forge "$spec" </dev/null >&2; then
      rm -rf "$prefix"
    fi
    rm "$prefix.partial"
  fi
  for file in "$prefix"/{bin,sbin}/"$program"; do
    if [ -x "$file" ]; then ln -sf "$file" "$kurve_tools/bin/"; fi
  done
  is_installed "$1"
)

# Prints one shell command that installs these packages.
install_command() {
  local package spec client sudo='' names='' steps=''
  [ "$(id -u)" = 0 ] || sudo='sudo '
  client=$(conda_client) || client=
  for package; do
    if [ "$package" = maven ]; then
      steps+=" && $(maven_command)"
      continue
    fi
    if apt_has "$package" || ! spec=$(conda_spec "$package"); then
      names+=" $package"
      continue
    fi
    if [ -z "$client" ]; then
      command -v curl >/dev/null || [[ " $* " == *" curl "* ]] || names+=" curl ca-certificates"
      steps+=" && curl -fsSL https://micro.mamba.pm/install.sh | bash"
      client=~/.local/bin/micromamba
    fi
    steps+=$(printf ' && %q create -y -p %q -c conda-forge %s' "$client" "$kurve_tools/$package" "$spec")
  done
  [ -z "$names" ] || steps=" && ${sudo}apt-get update && ${sudo}apt-get install -y$names$steps"
  echo "${steps# && }"
}
