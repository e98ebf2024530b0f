# shellcheck shell=bash disable=SC2154 # e2e/lib sets the variables
# CloudNativePG's operator, built from the module that tools/cnpg/go.mod pins, and a stand-in for its image of PostgreSQL.
# shellcheck source=e2e/lib/tools.sh
. "$e2e/lib/tools.sh"

cnpg_module=github.com/cloudnative-pg/cloudnative-pg
cnpg_version=$(awk -v module=$cnpg_module '$1 == module { print substr($2, 2) }' "$e2e/tools/cnpg/go.mod")
cnpg_archive=cnpg-$(cat "$e2e"/tools/cnpg/go.{mod,sum} "$e2e/lib/cnpg.sh" | cksum | cut -d' ' -f1).tar
cnpg_postgres_image=ghcr.io/cloudnative-pg/postgresql:15-minimal-bookworm

get_cnpg() {
  [ ! -e "$tools/$cnpg_archive" ] || return 0
  say "building CloudNativePG; once, and that takes minutes"
  CGO_ENABLED=0 go -C "$e2e/tools/cnpg" build -buildvcs=false -trimpath -ldflags '-s -w' -o "$tools/" tool
  install --mode 644 "$(go -C "$e2e/tools/cnpg" list -m -f '{{.Dir}}' $cnpg_module)/releases/cnpg-$cnpg_version.yaml" "$tools/"
  more_files=cnpg_files make_image "$cnpg_archive" '"User": "65532:65532", "Entrypoint": ["/manager"]' "" -- \
    "ghcr.io/cloudnative-pg/cloudnative-pg:$cnpg_version"
}

# cnpg_files FOLDER: as in the module's Dockerfile. The operator finds its architectures by these names.
cnpg_files() {
  local program
  program=operator/manager_$(dpkg --print-architecture)
  install -D "$tools/manager" "$1/$program"
  ln -s "$program" "$1/manager"
}

get_cnpg_postgres() {
  [[ $e2e/lib/tools.sh -nt $tools/cnpg-postgres.tar || $e2e/lib/cnpg.sh -nt $tools/cnpg-postgres.tar ]] || return 0
  more_files=cnpg_postgres_files make_image cnpg-postgres.tar '"User": "26", "Cmd": ["sh"]' "" -- $cnpg_postgres_image
}

# cnpg_postgres_files FOLDER: the Dockerfile of cloudnative-pg/postgres-containers installs Debian's package, puts its
# programs on the path, and gives its user the uid 26.
cnpg_postgres_files() {
  postgres_files "$1"
  echo 'postgres:x:26:102::/var/lib/postgresql:/bin/sh' >"$1/etc/passwd"
  install --directory --owner 26 "$1"/var/{lib,run}/postgresql
}

# Applies the release's manifest, with two changes: the nodes reach no registry, and with a tenth of these busy cores the
# operator would miss its probes.
install_cnpg() {
  local node archive
  get_cnpg
  get_cnpg_postgres
  for node in $nodes; do
    for archive in "$cnpg_archive" cnpg-postgres.tar; do on "$node" ctr --namespace k8s.io images import "/run/tools/$archive" >/dev/null; done
  done
  sed 's/imagePullPolicy: Always/imagePullPolicy: IfNotPresent/; /^          limits:$/{n; /cpu:/d}' "$tools/cnpg-$cnpg_version.yaml" |
    kubectl apply --server-side --filename - >/dev/null
}

uninstall_cnpg() { remove --filename "$tools/cnpg-$cnpg_version.yaml"; }
