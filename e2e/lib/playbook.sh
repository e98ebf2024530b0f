# shellcheck shell=bash disable=SC2154 # common.sh sets the variables
# Runs the Ansible playbook against the test cluster. Its nodes have no SSH: their Python enters the node instead.

# shellcheck source=build/packages.sh
. "$root/build/packages.sh"
need_packages ansible-playbook:ansible-core

# playbook VALUES NETWORK-POLICY: prints the hosts on which the run has changed something.
playbook() {
  local folder=$run/ansible log=$run/log/ansible.log node tool
  mkdir -p "$folder"
  cat >"$folder/inventory.yaml" <<END
all:
  vars:
    kurve_context: e2e
    installed: $1
    policy: $2
    kurve_values: "{{ installed | combine({'networkPolicy': policy}) }}"
    # The nodes share this machine's /etc, and its kernel.
    kurve_modules_dir: /run/modules-load.d
  children:
    kurve_nodes:
      vars: {ansible_connection: local, ansible_become: false}
      hosts:
END
  for node in $nodes; do
    printf '#!/bin/bash\nexec %q run %s /usr/bin/python3 "$@"\n' "$e2e/node" "$node" >"$folder/python$node"
    chmod +x "$folder/python$node"
    echo "        node$node: {ansible_python_interpreter: '$folder/python$node'}" >>"$folder/inventory.yaml"
  done
  # A call that ignores kurve_context fails. `helm template` asks no cluster.
  for tool in kubectl helm; do
    cat >"$folder/$tool" <<END
#!/bin/bash
case \$1 in template | --*context=e2e) exec '$run/bin/$tool' "\$@" ;; esac
echo "$tool was called without the context" >&2
exit 2
END
    chmod +x "$folder/$tool"
  done
  if ! PATH=$folder:$PATH LC_ALL=C.UTF-8 ANSIBLE_HOME=$folder ANSIBLE_REMOTE_TEMP=$folder/tmp ANSIBLE_NOCOLOR=1 \
    ansible-playbook --inventory "$folder/inventory.yaml" "$root/deploy/ansible/kurve.yaml" >"$log" 2>&1 </dev/null; then
    tail -20 "$log" >&2
    return 1
  fi
  awk '/ : ok=/ && !/ changed=0 / { print $1 }' "$log" | sort | paste -s -d' '
}
