# shellcheck shell=bash
# Writers that verify their own work, round after round. Each ends at its first error.
declare -A writers

# rewrite FILE BLOCK_SIZE BLOCKS
rewrite() {
  dd if=/dev/urandom bs="$2" count="$3" status=none | tee "/tmp/expected${1//\//-}" |
    dd of="$1" bs="$2" iflag=fullblock oflag=direct conv=notrunc,fsync status=none
  verify "$1" "$2"
}

# verify FILE BLOCK_SIZE: reads past the page cache what rewrite wrote last.
verify() {
  dd if="$1" bs="$2" iflag=direct status=none | cmp - "/tmp/expected${1//\//-}"
}

# change_names FOLDER ROUND: fails if a request is lost or applied twice.
change_names() {
  mkdir "$1/new"
  mv "$1/new" "$1/renamed"
  rmdir "$1/renamed"
  echo "$2" >>"$1/log"
  seq "$2" | cmp - "$1/log"
}

# start_writer NAME COMMAND...: the round's number is the command's last argument.
start_writer() {
  local name=$1 round=0
  shift
  until [ -e /tmp/stop ]; do
    round=$((round + 1))
    "$@" "$round"
    : >"/tmp/progress-$name"
  done &
  writers[$name]=$!
}

has_progressed() {
  kill -0 "${writers[$1]}" || fail "the writer $1 has failed"
  [ -e "/tmp/progress-$1" ]
}

# The first round to end may have done its I/O before this call, so this waits for two.
await_writers() {
  local name
  for _ in 1 2; do
    rm -f /tmp/progress-*
    for name in "${!writers[@]}"; do await has_progressed "$name"; done
  done
}

stop_writers() {
  local pid
  touch /tmp/stop
  for pid in "${writers[@]}"; do wait "$pid"; done
}
