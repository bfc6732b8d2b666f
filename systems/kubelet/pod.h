/* SPDX-License-Identifier: Apache-2.0 */
/* What others know of ordeal-kubelet: its files and its ports. */
#ifndef ORDEAL_SYSTEMS_KUBELET_POD_H
#define ORDEAL_SYSTEMS_KUBELET_POD_H

#include "base/clock.h"

#define KUBELET_PROGRAM "ordeal-kubelet"
#define KUBELET_DIR "/run/ordeal/pod"           /* until a boot or a deletion */
#define KUBELET_CREATED "/data/opt/pod.created" /* until a deletion */
#define KUBELET_BEGUN "/data/opt/pod.begun"     /* as long as the node */
#define KUBELET_HOSTS "/run/ordeal/pod.hosts"

/* It is open while the pod gets requests. */
constexpr uint16_t KUBELET_READY_PORT = 64998;
/* It sends an enum pod_state at once, and at each change. */
constexpr uint16_t KUBELET_STATE_PORT = 64997;
/* A client may rely on the open port for so long: no container starts sooner
 * after it has closed. */
constexpr int64_t KUBELET_LEASE_NS = 200 * NS_PER_MS;

#endif
