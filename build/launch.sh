# shellcheck shell=bash
# Sourced by ./kurve and by the package's bin/kurve.

# Messages show commands the way that the user called this one.
called=$0
case "$called" in */*) ;; *) called=./$called ;; esac
if [ "$(command -v kurve)" = "$called" ]; then called=kurve; fi
printf -v called %q "$called"

# Java must know that file names are UTF-8, even if no locale is set.
case "${LC_ALL:-${LC_CTYPE:-${LANG:-}}}" in "" | C | POSIX) export LC_ALL=C.UTF-8 ;; esac

# java_command RUNTIME FOLDER KURVE_FLAGS [COMMAND [SUBCOMMAND]]: sets the array `java` to everything before the main class.
# FOLDER has jvm.flags and lib/. KURVE_FLAGS is the path of kurve-flags, which a playground runs for its servers.
java_command() {
  local text words classes="$2/lib/*"
  text="$(<"$2/jvm.flags") $("$3" host "${@:4}")"
  read -ra words <<<"${text//$'\n'/ }"
  # The package has what build/class-archive makes.
  if [ -e "$2/kurve.jsa" ]; then
    classes=$2/kurve.jar
    words+=("-XX:SharedArchiveFile=$2/kurve.jsa" "-Xlog:cds=off,aot=off:stderr")
  fi
  # shellcheck disable=SC2034 # the result
  java=("$1/bin/java" "${words[@]}" "-Dkurve.flags=$3" "-Dkurve.class.path=$classes" "-Dkurve.command=$called" -cp "$classes")
}
