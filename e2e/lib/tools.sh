# Gets the programs of the test cluster into $tools, which is kept outside the repository, by version.

# shellcheck source=build/packages.sh
. "$root/build/packages.sh"

# tools/go.mod pins all of them. Kubernetes and Helm take half an hour to build on two cores: where
# micromamba is installed, conda-forge's builds of these versions are taken in their place.
prebuilt="kubernetes-server=1.34.3 kubernetes-client=1.34.3 kubernetes-helm=4.2.0"
if ! command -v micromamba >/dev/null || [ -n "${KURVE_E2E_FROM_SOURCE:-}" ]; then prebuilt=; fi
csi_spec=github.com/container-storage-interface/spec
tools=$cache/tools-$({ cat "$e2e"/tools/go.{mod,sum} "$e2e"/tools/dns/*; echo "$prebuilt"; } | cksum | cut -d' ' -f1)

# go_tool VERB ARGUMENTS...: with $tools/ as its output.
go_tool() {
  local version flags="-s -w" package=k8s.io/component-base/version
  command -v go >/dev/null || fail "there is no Go — install 1.27 or newer"
  version=$(awk '$1 == "k8s.io/kubernetes" { print $2 }' "$e2e/tools/go.mod")
  # Else the servers call themselves v0.0.0, which no chart takes.
  flags+=" -X $package.gitVersion=$version -X $package.gitMajor=1 -X $package.gitMinor=$(echo "$version" | cut -d. -f2)"
  say "building $(printf '%s\n' "${@:2}" | sed '/^-/d; s#.*/##' | paste -s -d' '); once, and that takes minutes"
  (cd "$e2e/tools" && CGO_ENABLED=0 go "$1" -buildvcs=false -trimpath -ldflags "$flags" -o "$tools/" "${@:2}" 2>&1 | { grep -v '^go: downloading' || true; } >&2)
}

# Kubernetes uses a field that CSI 1.13 has dropped, and csi-sanity and the side-cars need 1.13.
go_kubernetes() {
  cp "$e2e/tools/go.sum" "$tools/kubernetes.sum"
  { cat "$e2e/tools/go.mod"; echo "replace $csi_spec => $csi_spec v1.12.0"; } >"$tools/kubernetes.mod"
  go_tool "$1" -mod=mod "-modfile=$tools/kubernetes.mod" "${@:2}"
}

get_kubernetes() {
  need_packages etcd:etcd-server ip:iproute2 openssl:openssl sysctl:procps
  [ ! -e "$tools/has-kubernetes" ] || return 0
  mkdir -p "$tools"
  if [ -n "$prebuilt" ]; then
    say "fetching $prebuilt"
    rm -rf "$tools/conda"
    # shellcheck disable=SC2086 # one package a word
    micromamba create --yes --quiet --prefix "$tools/conda" --channel conda-forge $prebuilt >/dev/null
    (cd "$tools" && ln -sf conda/bin/{kube-apiserver,kube-controller-manager,kube-scheduler,kube-proxy,kubelet,kubectl,helm} .)
  else
    go_kubernetes build k8s.io/kubernetes/cmd/{kube-apiserver,kube-controller-manager,kube-scheduler,kube-proxy,kubelet,kubectl} helm.sh/helm/v4/cmd/helm
  fi
  touch "$tools/has-kubernetes"
}

get_node_tools() {
  need_packages containerd:containerd runc:runc /usr/lib/cni/bridge:containernetworking-plugins nft:nftables \
    iptables:iptables busybox:busybox-static fio:fio mkfs.ext4:e2fsprogs
  [ ! -e "$tools/tools.tar" ] || return 0
  local csi=github.com/kubernetes-csi client
  go_tool build ./dns $csi/csi-test/v5/cmd/csi-sanity $csi/external-provisioner/v6/cmd/csi-provisioner \
    $csi/external-attacher/v4/cmd/csi-attacher $csi/external-resizer/v2/cmd/csi-resizer \
    $csi/external-snapshotter/v8/cmd/{csi-snapshotter,snapshot-controller}
  client=$(go -C "$e2e/tools" list -m -f '{{.Dir}}' $csi/external-snapshotter/client/v8)
  install -D --mode 644 --target-directory "$tools/snapshot-crds" "$client"/config/crd/*.k8s.io_*.yaml
  # One for all that is not Kurve: a pod's sandbox, the side-cars, and what pods of tests run.
  make_image tools.tar '"Cmd": ["sleep", "2000000000"]' fio "$tools"/csi-{provisioner,attacher,resizer,snapshotter} -- $tools_image
}

# What only an ordinary cluster has: containerd 2, which Debian 12 lacks, and an image of the name server.
get_ordinary_tools() {
  local folder=$tools/containerd-2
  if ! cmp --quiet "$e2e/tools/containerd/go.mod" "$folder/go.mod"; then
    say "building containerd 2; once, and that takes minutes"
    CGO_ENABLED=0 go -C "$e2e/tools/containerd" build -buildvcs=false -trimpath -ldflags '-s -w' -o "$folder/" tool
    cp "$e2e/tools/containerd/go.mod" "$folder/"
  fi
  [ -e "$tools/dns.tar" ] || make_image dns.tar '"Entrypoint": ["/dns"]' "" "$tools/dns" -- kurve-e2e/dns:1
}

# Kubernetes' own tests, and the one image that stands for all that their pods ask for.
get_suite() {
  [ ! -e "$tools/suite.tar" ] || return 0
  go_kubernetes test -c -vet=off k8s.io/kubernetes/test/e2e
  go_kubernetes build k8s.io/kubernetes/test/images/agnhost github.com/onsi/ginkgo/v2/ginkgo
  # shellcheck disable=SC2046 # one name a word
  make_image suite.tar '"Entrypoint": ["/agnhost"], "Cmd": ["pause"]' "bash dd nsenter" "$tools/agnhost" -- \
    $("$tools/e2e.test" -list-images | grep -E '/(agnhost|busybox|nginx|glibc-dns-testing):' | sort -u)
}

# One image is both Velero and its plugin for S3, which installs itself as an init container.
velero_image=kurve-e2e/velero:1
velero_archive=velero-$(cat "$e2e"/tools/velero/go.{mod,sum} | cksum | cut -d' ' -f1).tar
get_velero() {
  [ ! -e "$tools/$velero_archive" ] || return 0
  say "building Velero; once, and that takes minutes"
  CGO_ENABLED=0 go -C "$e2e/tools/velero" build -buildvcs=false -trimpath -ldflags '-s -w' -o "$tools/" tool
  make_image "$velero_archive" '"Cmd": ["cp", "/velero-plugin-for-aws", "/target/"]' "" "$tools"/velero{,-plugin-for-aws} -- $velero_image
}

# Debian's PostgreSQL, with the name, the user and the socket folder of the official image.
get_postgres() {
  [ ! "$tools/postgres.tar" -nt "$e2e/lib/tools.sh" ] || return 0
  more_files=postgres_files make_image postgres.tar '"Cmd": ["postgres"]' "" -- postgres:15
}

# postgres_files FOLDER: all programs and extensions of PostgreSQL 15, whichever version this machine has.
postgres_files() {
  local debian home=/usr/lib/postgresql/15
  debian=$("$root/build/debian-root" unpack postgresql-15)
  # The JIT compiler would double the image, and PostgreSQL works without it.
  tar -C "$debian" --exclude={./dev,'libLLVM*','libz3*','llvm*',bitcode} -cf - . | tar -C "$1" -xf -
  (cd "$1/bin" && ln -s ..$home/bin/* ../usr/bin/locale .)
  install -D --mode 644 /dev/stdin "$1/etc/passwd" <<<'postgres:x:999:999::/tmp:/bin/sh'
  install --directory --owner 999 "$1/var/run/postgresql"
}

# copy_libraries PROGRAM FOLDER
copy_libraries() {
  local library
  for library in $(ldd "$1" 2>/dev/null | grep -o '/[^ ]*'); do
    cp --dereference --parents --target-directory "$2" "$library"
    # The image has no ld.so.cache, so its loader searches only the standard folders.
    [[ $library == /lib* || $library == /usr/lib* ]] || { mkdir -p "$2/usr/lib" && ln -sf "$library" "$2/usr/lib/"; }
  done
}

# make_image FILE CONFIG COMMANDS PROGRAM... -- NAME...: busybox, those commands of this machine, and
# those programs at its top. The function $more_files may add to the folder that it is given.
make_image() {
  local file=$1 config=$2 commands=$3 files=$tools/image/files program applet
  shift 3
  rm -rf "$tools/image"
  mkdir -p "$files"/{bin,tmp}
  while [ "$1" != -- ]; do cp "$1" "$files/" && shift || return; done
  shift
  for program in busybox $commands; do
    program=$(command -v $program)
    cp "$program" "$files/bin/"
    copy_libraries "$program" "$files"
  done
  "${more_files:-true}" "$files"
  # Busybox's shell would run its own dd.
  [ ! -e "$files/bin/bash" ] || ln -s bash "$files/bin/sh"
  for applet in $(busybox --list); do [ -e "$files/bin/$applet" ] || ln -s busybox "$files/bin/$applet"; done
  chmod 1777 "$files/tmp"
  (
    cd "$tools/image"
    tar -C files -cf layer.tar .
    cat >config.json <<END
{"architecture": "$(dpkg --print-architecture)", "os": "linux",
 "config": {"Env": ["PATH=/bin", "AWS_EC2_METADATA_DISABLED=true"], $config},
 "rootfs": {"type": "layers", "diff_ids": ["sha256:$(sha256sum layer.tar | cut -d' ' -f1)"]}}
END
    echo "[{\"Config\": \"config.json\", \"RepoTags\": [$(printf '"%s"\n' "$@" | paste -s -d,)], \"Layers\": [\"layer.tar\"]}]" >manifest.json
    tar -cf ../image.new manifest.json config.json layer.tar
  )
  mv "$tools/image.new" "$tools/$file"
  rm -rf "$tools/image"
}
