# need_packages PROGRAM:PACKAGE...: installs the Debian packages of the programs that are missing, or
# says which they are and ends. A program may be a path.
need_packages() {
  local pair missing=""
  for pair; do
    PATH="$PATH:/usr/sbin:/sbin" command -v "${pair%%:*}" >/dev/null || missing="$missing ${pair##*:}"
  done
  [ -n "$missing" ] || return 0
  missing=$(echo "$missing" | tr ' ' '\n' | sort -u | tr '\n' ' ')
  if [ "$(id -u)" != 0 ] || ! command -v apt-get >/dev/null; then
    echo "${0##*/}: missing packages: $missing— apt-get install $missing" >&2
    exit 9
  fi
  echo "${0##*/}: installing $missing" >&2
  # shellcheck disable=SC2086 # one package a word
  (apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends $missing) >/dev/null
}
