# Gets the programs of the test cluster into $tools, which is kept outside the repository, by version.

# shellcheck source=build/packages.sh
. "$root/build/packages.sh"

# tools/go.mod pins all of them. Kubernetes and Helm take half an hour to build on two cores: where
# micromamba is installed, conda-forge's builds of these versions are taken in their place.
prebuilt="kubernetes-server=1.34.3 kubernetes-client=1.34.3 kubernetes-helm=4.2.0"
if ! command -v micromamba >/dev/null || [ -n "${KURVE_E2E_FROM_SOURCE:-}" ]; then prebuilt=; fi
tools=$cache/tools-$({ cat "$e2e"/tools/go.{mod,sum} "$e2e"/tools/dns/*; echo "$prebuilt"; } | cksum | cut -d' ' -f1)

go_build() {
  local version flags="-s -w" package=k8s.io/component-base/version
  command -v go >/dev/null || fail "there is no Go — install 1.26 or newer"
  version=$(awk '$1 == "k8s.io/kubernetes" { print $2 }' "$e2e/tools/go.mod")
  # Else the servers call themselves v0.0.0, which no chart takes.
  flags+=" -X $package.gitVersion=$version -X $package.gitMajor=1 -X $package.gitMinor=$(echo "$version" | cut -d. -f2)"
  say "building ${*##*/}; once, and that takes minutes"
  (cd "$e2e/tools" && CGO_ENABLED=0 go build -buildvcs=false -trimpath -ldflags "$flags" -o "$tools/" "$@" 2>&1 | { grep -v '^go: downloading' || true; } >&2)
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
    go_build k8s.io/kubernetes/cmd/{kube-apiserver,kube-controller-manager,kube-scheduler,kube-proxy,kubelet,kubectl} helm.sh/helm/v4/cmd/helm
  fi
  touch "$tools/has-kubernetes"
}

get_node_tools() {
  need_packages containerd:containerd runc:runc /usr/lib/cni/bridge:containernetworking-plugins nft:nftables \
    iptables:iptables busybox:busybox-static fio:fio mkfs.ext4:e2fsprogs
  [ ! -e "$tools/tools.tar" ] || return 0
  local csi=github.com/kubernetes-csi
  go_build ./dns $csi/csi-test/v5/cmd/csi-sanity $csi/external-provisioner/v6/cmd/csi-provisioner \
    $csi/external-attacher/v4/cmd/csi-attacher $csi/external-resizer/v2/cmd/csi-resizer
  make_tools_image
}

# One image for all that is not Kurve: a pod's sandbox, the side-cars, and a shell and fio for pods of tests.
make_tools_image() {
  local files=$tools/image/files program applet
  rm -rf "$tools/image"
  mkdir -p "$files"/{bin,tmp}
  cp "$tools"/csi-{provisioner,attacher,resizer} "$files/"
  for program in busybox fio; do
    program=$(command -v $program)
    cp "$program" "$files/bin/"
    { ldd "$program" 2>/dev/null || true; } | { grep -o '/[^ ]*' || true; } | xargs -r cp --dereference --parents --target-directory "$files"
  done
  for applet in $(busybox --list); do [ -e "$files/bin/$applet" ] || ln -s busybox "$files/bin/$applet"; done
  chmod 1777 "$files/tmp"
  (
    cd "$tools/image"
    tar -C files -cf layer.tar .
    cat >config.json <<END
{"architecture": "$(dpkg --print-architecture)", "os": "linux",
 "config": {"Env": ["PATH=/bin"], "Cmd": ["sleep", "2000000000"]},
 "rootfs": {"type": "layers", "diff_ids": ["sha256:$(sha256sum layer.tar | cut -d' ' -f1)"]}}
END
    echo "[{\"Config\": \"config.json\", \"RepoTags\": [\"$tools_image\"], \"Layers\": [\"layer.tar\"]}]" >manifest.json
    tar -cf ../tools.tar.new manifest.json config.json layer.tar
  )
  mv "$tools/tools.tar.new" "$tools/tools.tar"
  rm -rf "$tools/image"
}
