# SPDX-License-Identifier: Apache-2.0
id: faults-of-kubevirt
provider: kubevirt
workload: quota
window: 10m
nemesis:
  interval: 30s
  faults:
    - {fault: vm-stop}
    - {fault: vm-kill}
    - {fault: vm-replace}
    - {fault: vm-migrate}
    - {fault: vm-evict}
    - {fault: vm-unplug}
    - {fault: vm-partition, shape: halves}
