- name: Read the kernel's version
  ansible.builtin.command: uname -r
  register: kernel
  changed_when: false
  check_mode: false

- name: Check the kernel
  ansible.builtin.assert:
    that: kernel.stdout | regex_search('^[0-9]+[.][0-9]+') is version('5.8', '>=')
    fail_msg: >-
      {{ inventory_hostname }} has Linux {{ kernel.stdout }}, and attaching a volume needs 5.8 — upgrade the kernel
    quiet: true

- name: Check the kubelet's directory
  ansible.builtin.command:
    argv: [realpath, --canonicalize-existing, "{{ kubelet_dir }}"]
  register: real_kubelet_dir
  changed_when: false
  failed_when: false
  check_mode: false

- name: Check that csi.kubeletDir fits
  ansible.builtin.assert:
    that: real_kubelet_dir.stdout == kubelet_dir
    fail_msg: >-
      {{ kubelet_dir }} on {{ inventory_hostname }} is {{ 'a link to ' ~ real_kubelet_dir.stdout if real_kubelet_dir.stdout else 'missing' }}
      — set csi.kubeletDir in kurve_values to the kubelet's --root-dir
    quiet: true

- name: List the drivers that are loaded or built in
  ansible.builtin.command: cat /proc/misc
  register: drivers
  changed_when: false
  check_mode: false

- name: Load the kernel modules
  ansible.builtin.command: modprobe {{ item.module }}
  loop:
    - {module: fuse, driver: fuse}
    - {module: loop, driver: loop-control}
  when: item.driver not in drivers.stdout.split()
  changed_when: true

- name: Create the directories
  ansible.builtin.file:
    path: "{{ item }}"
    state: directory
  loop: [/var/lib/kurve, "{{ modules_dir }}"]

- name: Load the kernel modules at boot
  ansible.builtin.copy:
    dest: "{{ modules_dir }}/kurve.conf"
    content: |
      fuse
      loop
    mode: "0644"

# In check mode, /var/lib/kurve may not exist yet.
- name: Read the propagation of mounts
  ansible.builtin.command:
    argv: [findmnt, --noheadings, --output, PROPAGATION, --target, "{{ item }}"]
  loop: [/var/lib/kurve, "{{ kubelet_dir }}"]
  register: mounts
  changed_when: false

- name: Check that mounts propagate
  ansible.builtin.assert:
    that: "'shared' in item.stdout_lines[-1]"
    fail_msg: >-
      the mount of {{ item.item }} on {{ inventory_hostname }} is not shared, so pods would not see their volumes
      — run `mount --make-rshared /`, also at every boot
    quiet: true
  loop: "{{ mounts.results }}"
  loop_control: {label: "{{ item.item }}"}
  when: not ansible_check_mode
