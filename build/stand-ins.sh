# shellcheck shell=bash disable=SC2154 # install-maven.sh sets maven_version
# Stand-ins for the Dockerfile's base images, for machines without a registry (ADR 217). Sourced by build/image.
#
# A stand-in copies what a Dockerfile can notice of the real image: paths, variables, user, shell, entry point, and
# which programs it has and lacks. A comment names the source of these facts. In all of them the user is root.

cache=${XDG_CACHE_HOME:-$HOME/.cache}/kurve
staged=$cache/staged.tar
system_path=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin

# In a mount namespace of its own: what it mounts goes when it ends, however it ends.
builder() {
  BUILDAH_ISOLATION=chroot unshare --mount buildah --root "$cache/images" --runroot "$cache/images.run" --storage-driver overlay "$@"
}

# logged COMMAND...: shows the end of the output if the command fails.
logged() {
  "$@" &>"$cache/image.log" && return
  tail -30 "$cache/image.log" >&2
  exit 1
}

# stand_in ARGUMENT NAME INPUTS MAKER...: gives a stand-in the name that is the argument's default in the Dockerfile.
# That default must end in NAME. MAKER sets $container, and runs again when this file or the INPUTS change.
stand_ins=()
stand_in() {
  local default image container
  default=$(sed -n "s/^ARG $1=//p" Dockerfile)
  if [[ /$default != */"$2" ]]; then
    echo "image: the Dockerfile's $1 is $default, but its stand-in imitates $2 — adapt build/stand-ins.sh, or etcd's go.mod" >&2
    exit 1
  fi
  image=kurve-${2%:*}:$({ cat build/stand-ins.sh build/debian-root; echo "$3"; } | cksum | cut -d' ' -f1)
  if ! builder tag "$image" "$default" 2>/dev/null; then
    echo "image: making the stand-in for $2" >&2
    "${@:4}"
    builder commit --quiet --rm "$container" "$image" >/dev/null
    builder tag "$image" "$default"
  fi
  stand_ins+=("$default")
}

# add_files FOLDER TAR_ARGUMENT...: into that folder of $container.
add_files() {
  tar --numeric-owner -cf "$staged" "${@:2}"
  builder add --quiet "$container" "$staged" "$1"
}

# in_container SCRIPT
in_container() { logged builder run --env DEBIAN_FRONTEND=noninteractive "$container" -- sh -ec "$1"; }

add_packages() { in_container "apt-get update; apt-get install -y --no-install-recommends $*; rm -r /var/lib/apt/lists/*"; }

# The real images' entry points prepare certificates or settings on request, and then run their arguments.
add_entry_point() {
  in_container "printf '#!/bin/sh\nexec \"\$@\"\n' >$1; chmod 755 $1"
  # buildah warns of an inherited command.
  builder config --cmd '' "$container"
  builder config --entrypoint "[\"$1\"]" --cmd "$2" "$container"
}

# A dependency could bring a program that the real image lacks, and so hide that the Dockerfile needs it.
lacks() { in_container "for name in $*; do if command -v \$name; then echo 'the real image lacks this program'; exit 1; fi; done"; }

# debuerreotype/docker-debian-artifacts, bookworm/slim/rootfs.manifest: the required packages and apt, with perl-base and
# without certificates. /bin/sh is dash. debuerreotype/debuerreotype, scripts/debuerreotype-init: minbase, with a merged /usr.
make_debian() {
  local files
  files=$(build/debian-root install)
  container=$(builder from scratch)
  add_files / -C "$files" .
  builder config --env PATH=$system_path --cmd bash "$container"
  lacks cpan curl git ip java ps python3 unzip update-ca-certificates wget
}

# adoptium/containers, 25/jdk/ubuntu/noble/Dockerfile. The real image is Ubuntu 24.04, whose /bin/sh is dash too.
make_temurin() {
  local home=/opt/java/openjdk
  container=$(builder from --pull-never debian:12-slim)
  add_packages binutils ca-certificates fontconfig locales p11-kit tzdata
  # A distribution's JDK has links to files outside it.
  add_files $home -C "$1" --dereference --exclude=src.zip .
  in_container "localedef -i en_US -f UTF-8 en_US.UTF-8; printf '%s\n' $home/lib $home/lib/server >/etc/ld.so.conf.d/docker-openjdk.conf; ldconfig"
  builder config --env JAVA_HOME=$home --env PATH=$home/bin:$system_path --env LANG=en_US.UTF-8 --env LANGUAGE=en_US:en \
    --env LC_ALL=en_US.UTF-8 --env "JAVA_VERSION=jdk-$(sed -n 's/^JAVA_VERSION="\(.*\)"/\1/p' "$1/release")" "$container"
  add_entry_point /__cacert_entrypoint.sh jshell
  lacks curl gcc git gpg make mvn python3 unzip wget
}

# carlossg/docker-maven, eclipse-temurin-25-noble/Dockerfile: Temurin's image with Apache's own build of Maven.
make_maven() {
  local home=/usr/share/maven download=$cache/apache-maven-$maven_version-bin.tar.gz
  need_packages mvn:maven
  [ -e "$download" ] || JAVA_HOME=$1 mvn -B -q -N dependency:copy "-DoutputDirectory=$cache" \
    "-Dartifact=org.apache.maven:apache-maven:$maven_version:tar.gz:bin" >&2
  container=$(builder from --pull-never eclipse-temurin:25-jdk)
  add_packages ca-certificates curl git openssh-client
  builder add --quiet "$container" "$download" /usr/share
  in_container "mv /usr/share/apache-maven-$maven_version $home; ln -s $home/bin/mvn /usr/bin/mvn"
  builder config --env MAVEN_HOME=$home --env MAVEN_CONFIG=/root/.m2 "$container"
  add_entry_point /usr/local/bin/mvn-entrypoint.sh mvn
  lacks gcc gpg make protoc python3 unzip wget
}

# etcd-io/etcd, Dockerfile: static programs on a distroless image, which has no shell and no C library.
# The real image also has etcdutl. A Dockerfile that needs it fails here, and so hides nothing.
make_etcd() {
  local programs
  programs=$cache/etcd-$(cat "$1"/go.{mod,sum} | cksum | cut -d' ' -f1)
  if [ ! -e "$programs/etcd" ]; then
    command -v go >/dev/null || { echo "image: there is no Go to build etcd with — install 1.27 or newer" >&2; exit 9; }
    echo "image: building ${1##*/}; once, and that takes minutes" >&2
    CGO_ENABLED=0 go -C "$1" build -buildvcs=false -trimpath -ldflags '-s -w' -o "$programs/" tool
    mv "$programs/server" "$programs/etcd"
  fi
  container=$(builder from scratch)
  add_files /usr/local/bin -C "$programs" etcd etcdctl
  builder config --env PATH=$system_path --workingdir /var/lib/etcd --port 2379 --port 2380 --cmd /usr/local/bin/etcd "$container"
}

# etcd_stand_in ARGUMENT FOLDER: from the Go module in the folder.
etcd_stand_in() {
  stand_in "$1" "etcd:$(awk '$1 == "go.etcd.io/etcd/server/v3" && NF > 1 { print $2 }' "$2/go.mod")" "$(cat "$2"/go.{mod,sum})" make_etcd "$2"
}

# runtime_stand_ins JDK: all but Maven's.
runtime_stand_ins() {
  stand_in BASE_IMAGE debian:12-slim "" make_debian
  stand_in JDK_IMAGE eclipse-temurin:25-jdk "$(<"$1/release")" make_temurin "$1"
  etcd_stand_in ETCD_IMAGE build/etcd
  etcd_stand_in PREVIOUS_ETCD_IMAGE build/etcd-3.5
}

# maven_stand_in JDK
maven_stand_in() { stand_in MAVEN_IMAGE maven:3.10-eclipse-temurin-25 "$maven_version $(<"$1/release")" make_maven "$1"; }
