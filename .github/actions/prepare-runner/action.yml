# This action has not run on GitHub yet. What only Debian 12 has comes from build/debian-root, and needs no step here.
name: Prepare the runner
description: Prepares an Ubuntu runner for tests that run as root.

runs:
  using: composite
  steps:
    - name: Load the kernel modules
      shell: bash
      run: sudo modprobe --all fuse loop
    - name: Free disk space for the tests' disks and images
      shell: bash
      run: sudo rm -rf /usr/local/lib/android /usr/share/dotnet
    - name: Let the tests' other users read the checkout
      shell: bash
      run: chmod o+x "$HOME"
    - name: Keep apt from starting etcd and Prometheus as services
      shell: bash
      run: printf '#!/bin/sh\nexit 101\n' | sudo install /dev/stdin /usr/sbin/policy-rc.d
    # With cgroup v2, a kubelet refuses a cgroup that lacks a controller, and systemd enables only those that it uses.
    - name: Enable all cgroup controllers for the test cluster's nodes
      shell: bash
      run: sed 's/[^ ]\+/+&/g' /sys/fs/cgroup/cgroup.controllers | sudo tee /sys/fs/cgroup/cgroup.subtree_control
