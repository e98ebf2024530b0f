# find_jdk prints the home of the first JDK 25 or newer among JAVA_HOME, PATH, /usr/lib/jvm and $kurve_tools,
# or says on standard error what it found instead.

# Where packages.sh installs from conda-forge. Tests run root's JDK as other users, who cannot enter root's home.
if [ "$EUID" = 0 ]; then kurve_tools=/var/cache; else kurve_tools=~/.cache; fi
kurve_tools=${XDG_CACHE_HOME:-$kurve_tools}/kurve/conda

jdk_version() {
  [ -x "$1" ] || return 0
  "$1" -version 2>&1 | sed -n 's/.*version "\([0-9][0-9]*\).*/\1/p' | sed -n 1p
}

find_jdk() {
  local wanted=25 candidate real version found="" on_path
  on_path=$(command -v java || true)
  [ -z "$on_path" ] || on_path=$(dirname "$(dirname "$(readlink -f "$on_path")")")
  for candidate in "${JAVA_HOME:-}" "$on_path" /usr/lib/jvm/* "$kurve_tools"/*/lib/jvm; do
    [ ! -e "${candidate%/lib/jvm}.partial" ] || continue # an interrupted installation
    [ -n "$candidate" ] && [ -d "$candidate" ] || continue
    real=$(readlink -f "$candidate") # the same one can have several names
    case "$found" in *"$real has"*) continue ;; esac
    version=$(jdk_version "$candidate/bin/java")
    [ -n "$version" ] || continue
    if [ "$version" -ge "$wanted" ] && [ -x "$candidate/bin/javac" ]; then
      echo "$candidate"
      return 0
    fi
    found="${found:+$found; }$real has version $version"
    [ -x "$candidate/bin/javac" ] || found="$found and no javac"
  done
  echo "kurve: no JDK $wanted or newer (${found:-none found}) — install one, for example Temurin $wanted, and point JAVA_HOME at it" >&2
  return 9
}
