# Prepares the nodes, then installs or upgrades the chart. See docs/start/ansible.md.
- name: Prepare the nodes
  hosts: kurve_nodes
  become: true
  gather_facts: false
  # Install nothing unless every node is fit.
  any_errors_fatal: true
  vars:
    kubelet_dir: "{{ kurve_values.csi.kubeletDir | default('/var/lib/kubelet') | regex_replace('/+$', '') }}"
    modules_dir: "{{ kurve_modules_dir | default('/etc/modules-load.d') }}"
  tasks:
    - name: Prepare the node
      ansible.builtin.import_tasks: tasks/node.yaml

- name: Install the chart
  hosts: localhost
  gather_facts: false
  vars:
    checkout: "{{ playbook_dir }}/../.."
    target_namespace: "{{ kurve_namespace | default('kurve-system') }}"
    # An empty name stands for the current context.
    kubectl_context: "--context={{ kurve_context | default('') }}"
    helm_context: "--kube-context={{ kurve_context | default('') }}"
    timeout_option: "--timeout={{ kurve_timeout | default('15m') }}"
  tasks:
    - name: Install the chart
      ansible.builtin.import_tasks: tasks/chart.yaml
