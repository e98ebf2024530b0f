# Needs only kubectl and Helm.

# Without this check, a missing variable would reset an installed release to the chart's defaults.
- name: Check the variables
  ansible.builtin.assert:
    that: [kurve_values is defined, kurve_values is mapping]
    fail_msg: kurve_values is not set for localhost — put the chart's values under all.vars, as in inventory.example.yaml
    quiet: true

- name: List the cluster's APIs
  ansible.builtin.command:
    argv: [kubectl, "{{ kubectl_context }}", api-versions]
  register: apis
  changed_when: false
  check_mode: false

# Helm makes a new revision on every upgrade. The digest of the rendered chart shows whether one is needed.
- name: Render the chart
  ansible.builtin.command:
    argv: [helm, template, kurve, "{{ checkout }}/charts/kurve", "--namespace={{ target_namespace }}", --values=-,
           "--api-versions={{ apis.stdout_lines | join(',') }}"]
    stdin: "{{ kurve_values | to_json }}"
  register: rendered
  changed_when: false
  check_mode: false

- name: Apply the namespace and the resource definitions, which Helm does not upgrade
  vars:
    options: [--server-side, --force-conflicts, --field-manager=kurve-playbook, --filename=-, "--filename={{ checkout }}/crds"]
    namespace_object:
      apiVersion: v1
      kind: Namespace
      metadata:
        name: "{{ target_namespace }}"
        labels: {pod-security.kubernetes.io/enforce: privileged}
  block:
    - name: Compare the namespace and the definitions
      ansible.builtin.command:
        argv: "{{ ['kubectl', kubectl_context, 'diff'] + options }}"
        stdin: "{{ namespace_object | to_json }}"
      register: difference
      changed_when: difference.rc == 1
      # kubectl also exits with 1 after some errors, but then prints no difference.
      failed_when: difference.rc > 1 or (difference.rc == 1 and not difference.stdout)
      check_mode: false

    - name: Apply the namespace and the definitions
      ansible.builtin.command:
        argv: "{{ ['kubectl', kubectl_context, 'apply'] + options }}"
        stdin: "{{ namespace_object | to_json }}"
      when: difference is changed
      changed_when: true

# kubectl fails at once if a new definition has no conditions yet.
- name: Wait for the definitions
  ansible.builtin.command:
    argv: [kubectl, "{{ kubectl_context }}", wait, --for=condition=Established, "--filename={{ checkout }}/crds"]
  register: established
  until: established is succeeded
  retries: 5
  delay: 2
  changed_when: false
  when: not ansible_check_mode

- name: Bring the release up to date
  vars:
    description: "Ansible, digest {{ rendered.stdout | hash('sha256') }}"
  block:
    - name: Compare the release
      ansible.builtin.command:
        argv: [helm, "{{ helm_context }}", history, kurve, "--namespace={{ target_namespace }}", --max=1, --output=json]
      register: release
      changed_when: >-
        release.rc != 0 or not release.stdout | from_json
        | selectattr('status', '==', 'deployed') | selectattr('description', '==', description) | list
      failed_when: "release.rc != 0 and 'release: not found' not in release.stderr"
      check_mode: false

    - name: Install or upgrade the release
      ansible.builtin.command:
        argv: [helm, "{{ helm_context }}", upgrade, --install, kurve, "{{ checkout }}/charts/kurve", "--namespace={{ target_namespace }}",
               --skip-crds, --reset-values, --values=-, "--description={{ description }}"]
        stdin: "{{ kurve_values | to_json }}"
      when: release is changed
      changed_when: true

- name: Wait for the operator and the CSI driver
  ansible.builtin.command:
    argv: [kubectl, "{{ kubectl_context }}", rollout, status, "{{ item }}", "--namespace={{ target_namespace }}", "{{ timeout_option }}"]
  loop: [deployment/kurve-operator, deployment/kurve-csi-controller, daemonset/kurve-csi-node]
  changed_when: false

- name: Wait for the chart's cluster
  ansible.builtin.command:
    argv: [kubectl, "{{ kubectl_context }}", wait, "kurvecluster/{{ kurve_values.cluster.name | default('kurve') }}", --for=condition=Ready, "{{ timeout_option }}"]
  when: kurve_values.cluster.spec | default({}) | length > 0
  changed_when: false
