# shellcheck shell=bash
# Sourced by the benchmarks. Each defines clean_up, which runs on exit before the playground is destroyed.
shopt -s inherit_errexit
root=$(dirname "${BASH_SOURCE[0]}")/../..
launcher=${KURVE:-$root/kurve}
# shellcheck source=build/packages.sh
. "$root/build/packages.sh"
mounts=()
database_folder=

usage() {
  sed -n '1d; /^#/!q; s/^# //p' "$0" >&2
  exit 2
}

# choose_parts ALL-PARTS DIR [PART...]: sets `parts`.
choose_parts() {
  parts=${*:3}
  if [ $# = 1 ] || [[ $2 == -* ]] || ! [[ " ${parts:=$1}" =~ ^(\ (${1// /|}))+$ ]]; then usage; fi
}

# begin_benchmark ALL-PARTS DIR [PART...]: sets `parts` and `work`.
begin_benchmark() {
  choose_parts "$@"
  need_packages fio:fio
  mkdir "$2"
  work=$(readlink -f "$2")
  : >"$work/log"
  trap finish EXIT
}

kurve() { "$launcher" "$@" --dir "$work/playground" >>"$work/log" 2>&1; }

finish() {
  [ $? = 0 ] || tail "$work/log" >&2
  # One failed step must not leave the other processes and mounts behind.
  set +e
  clean_up
  [ ! -d "$work/playground" ] || kurve playground destroy --yes
  if findmnt --list --noheadings --output TARGET | grep -F "$work/" >&2; then
    echo "${0##*/}: the folders above are still mounted — unmount them, and delete $work" >&2
    exit 1
  fi
  rm -rf "$work"
}

# await WHAT COMMAND...
await() {
  local deadline=$((SECONDS + 120))
  until "${@:2}"; do
    [ $SECONDS -lt $deadline ] || { tail -n 5 "$work"/*.log >&2 && echo "${0##*/}: $1 is not ready after 120 s" >&2 && exit 1; }
    sleep 1
  done
}

run_fio() { fio --name bench --filename "/dev/kurve/$1" --ioengine libaio --direct 1 --randrepeat 0 --minimal "${@:2}"; }

# iops VOLUME PATTERN BLOCK-SIZE SECONDS [FIO-OPTION...]: fields 8 and 49 of fio's terse output are the rates of reads and writes.
iops() {
  run_fio "$1" --rw "$2" --bs "$3" --iodepth 32 --time_based --runtime "$4" "${@:5}" | awk -F';' '{ print $8 + $49 }'
}

# fill VOLUME SIZE, with bytes that cannot be compressed.
fill() { run_fio "$1" --rw write --bs 1M --iodepth 8 --refill_buffers --size "$2" >/dev/null; }

record() { printf '%s\t%s\n' "$1" "$2" | tee -a "$work/results" >&2; }

record_ratio() { record "$1" "$(awk "BEGIN { printf \"%.2f\", $2 / $3 }")"; }

add_volume() {
  kurve volume create "$1" --size "$2"
  kurve volume attach "$1"
}

# mount_new TYPE NAME SIZE [MKFS-OPTION...]: mounts a new file system at $work/NAME. The other options are the CSI driver's.
mount_new() {
  mkdir "$work/$2"
  if [ "$1" = shared ]; then
    kurve fs create "$2" --size "$3"
    kurve fs mount "$2" "$work/$2"
    return
  fi
  add_volume "$2" "$3"
  case $1 in
    ext4) mkfs.ext4 -q -b 4096 -m 0 -E nodiscard,lazy_itable_init=1,lazy_journal_init=1 "${@:4}" "/dev/kurve/$2" ;;
    xfs) mkfs.xfs -q -K -s size=4096 "${@:4}" "/dev/kurve/$2" ;;
  esac
  mount "/dev/kurve/$2" "$work/$2"
  mounts+=("$work/$2")
}

unmount_all() { [ ${#mounts[@]} = 0 ] || umount "${mounts[@]}"; }

drop_caches() {
  sync
  echo 1 >/proc/sys/vm/drop_caches
}

# Debian keeps PostgreSQL's server programs outside the PATH.
need_postgres() {
  compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null || need_packages /usr/lib/postgresql/initdb:postgresql
  postgres_bin=$(compgen -G '/usr/lib/postgresql/*/bin' | tail -1)
}

# postgres PROGRAM ARGUMENT...: runs one of PostgreSQL's programs for the server in $database_folder.
postgres() {
  (cd / && PGDATA=$database_folder/data PGHOST=$database_folder PATH=$postgres_bin:$PATH \
    setpriv --reuid postgres --regid postgres --clear-groups "$@") 2>>"$work/log"
}

kill_postgres() {
  if [ -n "$database_folder" ] && [ -e "$database_folder/data/postmaster.pid" ]; then postgres pg_ctl stop --mode immediate; fi
}

print_medians() {
  cut -f1 "$work/results" | awk '!seen[$0]++' | while read -r name; do
    awk -F'\t' -v name="$name" '$1 == name { print $2 }' "$work/results" | sort -n |
      awk -v name="$name" '{ all[NR] = $1; list = list " " $1 } END { printf "%-50s %6s  (%s )\n", name, all[int((NR + 1) / 2)], list }'
  done
}
