# SPDX-License-Identifier: Apache-2.0
"""The rule for each field of a manifest and of a compose file. unread.py applies them, and
docs/write-tables prints them as docs/reference/FIELDS.md.

A table has the fields of one type. "name:Type" leads on to another table: for the value, or for
each item of a list. "name:*Type" does so for each value of a map.
"""

from typing import NamedTuple

IMITATED = "imitated"  # as its documentation says
HARMLESS = "harmless"  # dropping it changes no result
UNTESTED = "untested"  # dropping it can hide a bug, so verdicts list it
REFUSED = "refused"


class Rule(NamedTuple):
    fields: str
    fate: str
    text: str = ""
    usual: tuple[str, ...] = ()  # values that ask for nothing, as an empty one does


Tables = dict[str, list[Rule]]

UNKNOWN = Rule("", UNTESTED, "Ordeal does not know this field")
NO_API = "there is no API server"
NO_DEVICES = "a container has no privileges and no devices"
ONE_NETWORK = "all nodes share one network"
ONE_USER = "a container has one user, who may read and write all files"
PLACED = "each pod has a node of its own"
DESCRIBES = "it only describes the object"
UNCONFINED = "a container is not confined"
NO_ROLLOUT = "nothing is rolled out; 'previous' tests an upgrade"
OUTSIDE = "clients connect from inside the network"
KERNEL = "the node's settings apply"
UNLIMITED = "nothing throttles or kills a container that exceeds them"
NO_TERMINAL = "a container has no terminal, and the bundle has its output"
PULLED = "images are pulled once, for this host, with the logins of skopeo"
# Servers run without these, or need them only to change users, which does nothing here.
OPTIONAL_CAPABILITIES = tuple(
    "IPC_LOCK SYS_NICE SYS_RESOURCE SYS_PTRACE NET_BIND_SERVICE NET_RAW CHOWN DAC_OVERRIDE "
    "DAC_READ_SEARCH FOWNER FSETID SETUID SETGID SETPCAP SETFCAP KILL SYS_CHROOT MKNOD "
    "AUDIT_WRITE".split())
IDENTITY = "apiVersion kind metadata:ObjectMeta"
STATUS = Rule("status", HARMLESS, DESCRIBES)


def with_spec(spec: str) -> list[Rule]:
    return [Rule(f"{IDENTITY} spec:{spec}", IMITATED), STATUS]


WORKLOADS = ("StatefulSet", "Deployment", "ReplicaSet", "ReplicationController", "DaemonSet", "Pod",
             "Job")
# The kinds that have no table. 'fields' is a pattern here.
KINDS = [
    Rule("Namespace", IMITATED),
    Rule("ServiceAccount", IMITATED, "only its 'automountServiceAccountToken' is read"),
    Rule("(Cluster)?Role(Binding)?|CustomResourceDefinition|.*Webhook.*|.*AdmissionPolicy.*",
         HARMLESS, NO_API),
    Rule("PodDisruptionBudget", HARMLESS, "Ordeal's budget says how many pods may be down"),
    Rule("Ingress.*|.*Route|Gateway.*", HARMLESS, OUTSIDE),
    Rule("(Service|Pod)Monitor|PrometheusRule|Probe|Grafana.*|VM.*Scrape|.*Monitoring", HARMLESS,
         "it only watches the pods"),
    Rule("StorageClass|PriorityClass|PersistentVolume|PodSecurityPolicy", HARMLESS,
         "each pod has a node and new volumes of its own"),
    Rule(".*NetworkPolicy", UNTESTED, "all pods reach one another"),
    Rule("HorizontalPodAutoscaler|ScaledObject", UNTESTED,
         "the number of pods is its minimum, and does not follow the load"),
    Rule("CronJob", UNTESTED, "it does not run; declare it under 'actions' in ordeal.yaml"),
    Rule(".*", UNTESTED, "nothing acts on it")]

KUBERNETES: Tables = {
    **{kind: with_spec(f"{kind}Spec") for kind in (*WORKLOADS, "Service", "PersistentVolumeClaim")},
    "ConfigMap": [Rule(f"{IDENTITY} data binaryData immutable", IMITATED)],
    "Secret": [Rule(f"{IDENTITY} data stringData immutable type", IMITATED)],
    "ObjectMeta": [
        Rule("name generateName namespace", IMITATED),
        Rule("labels annotations", IMITATED, "no webhook injects containers for them"),
        Rule("uid resourceVersion generation creationTimestamp deletionTimestamp selfLink "
             "deletionGracePeriodSeconds ownerReferences finalizers managedFields", HARMLESS,
             DESCRIBES)],
    "StatefulSetSpec": [
        Rule("replicas selector template:PodTemplateSpec serviceName ordinals:StatefulSetOrdinals "
             "volumeClaimTemplates:PersistentVolumeClaim", IMITATED),
        Rule("podManagementPolicy", IMITATED,
             "with OrderedReady, each new pod waits until all before it are ready"),
        Rule("updateStrategy revisionHistoryLimit", HARMLESS, NO_ROLLOUT),
        Rule("minReadySeconds", UNTESTED, "the next pod does not wait so long", ("0",)),
        Rule("persistentVolumeClaimRetentionPolicy", HARMLESS, "the set is never scaled down")],
    "StatefulSetOrdinals": [Rule("start", IMITATED)],
    "DeploymentSpec": [
        Rule("replicas selector template:PodTemplateSpec", IMITATED, "each new pod has a new name"),
        Rule("strategy minReadySeconds revisionHistoryLimit progressDeadlineSeconds", HARMLESS,
             NO_ROLLOUT),
        Rule("paused", UNTESTED, "its pods are created all the same"),
        Rule("scheduling", HARMLESS, PLACED)],
    **{f"{kind}Spec": [Rule("replicas selector template:PodTemplateSpec", IMITATED),
                       Rule("minReadySeconds", HARMLESS, NO_ROLLOUT)]
       for kind in ("ReplicaSet", "ReplicationController")},
    "DaemonSetSpec": [
        Rule("selector template:PodTemplateSpec", IMITATED, "it gets one pod"),
        Rule("updateStrategy minReadySeconds revisionHistoryLimit", HARMLESS, NO_ROLLOUT)],
    "JobSpec": [
        Rule("template:PodTemplateSpec selector manualSelector", IMITATED,
             "it is repeated until it succeeds, and takes no faults"),
        Rule("backoffLimit backoffLimitPerIndex maxFailedIndexes podFailurePolicy successPolicy "
             "activeDeadlineSeconds", UNTESTED, "a Job is repeated until it succeeds"),
        Rule("parallelism completions completionMode", REFUSED, "a Job has one pod",
             ("1", "NonIndexed")),
        Rule("suspend managedBy", REFUSED, "each Job runs at once; name it under 'without'",
             ("kubernetes.io/job-controller",)),
        Rule("ttlSecondsAfterFinished podReplacementPolicy scheduling", HARMLESS,
             "a Job has one pod, on a node of its own")],
    "PodTemplateSpec": [Rule("metadata:ObjectMeta spec:PodSpec", IMITATED)],
    "PodSpec": [
        Rule("containers:Container initContainers:Container volumes:Volume hostname subdomain "
             "hostnameOverride setHostnameAsFQDN securityContext:PodSecurityContext", IMITATED),
        Rule("restartPolicy", IMITATED, "once all pods are ready, an exit is a finding"),
        Rule("terminationGracePeriodSeconds", IMITATED, "up to 120"),
        Rule("hostAliases:HostAlias", IMITATED, "for loopback addresses"),
        Rule("enableServiceLinks", IMITATED, "the variables have a Service's name for its address"),
        Rule("serviceAccountName serviceAccount automountServiceAccountToken", IMITATED,
             "a pod has the file 'namespace', and no token"),
        Rule("resources:ResourceRequirements", IMITATED, "for containers without limits"),
        Rule("shareProcessNamespace", IMITATED, "the containers always see one another"),
        Rule("affinity nodeSelector nodeName tolerations topologySpreadConstraints schedulerName "
             "priorityClassName priority preemptionPolicy overhead os schedulingGroup "
             "evictionResponders hostPID hostIPC", HARMLESS, PLACED),
        Rule("hostNetwork", UNTESTED, "a pod has its own name, and not that of its node"),
        Rule("imagePullSecrets", HARMLESS, PULLED),
        Rule("runtimeClassName", UNTESTED, UNCONFINED),
        Rule("hostUsers", UNTESTED, UNCONFINED, ("true",)),
        Rule("dnsPolicy dnsConfig", UNTESTED, "the cluster's names resolve, and no others",
             ("ClusterFirst", "ClusterFirstWithHostNet")),
        Rule("activeDeadlineSeconds", UNTESTED, "no deadline ends a pod"),
        Rule("podNetwork", UNTESTED, ONE_NETWORK, ("Default",)),
        Rule("readinessGates schedulingGates", UNTESTED, "each gate counts as open"),
        Rule("ephemeralContainers", HARMLESS, "they only serve to debug"),
        Rule("resourceClaims", REFUSED, NO_DEVICES)],
    "HostAlias": [Rule("ip hostnames", IMITATED)],
    "PodSecurityContext": [
        Rule("runAsUser runAsGroup", IMITATED),
        Rule("fsGroup fsGroupChangePolicy supplementalGroups supplementalGroupsPolicy runAsNonRoot",
             UNTESTED, ONE_USER),
        Rule("seLinuxOptions seLinuxChangePolicy seccompProfile appArmorProfile", UNTESTED,
             UNCONFINED),
        Rule("windowsOptions", HARMLESS, "nodes run Linux"),
        Rule("sysctls", UNTESTED, "the node's kernel settings apply")],
    "Container": [
        Rule("name image command args workingDir env:EnvVar envFrom:EnvFromSource "
             "ports:ContainerPort volumeMounts:VolumeMount resources:ResourceRequirements "
             "startupProbe:Probe readinessProbe:Probe lifecycle:Lifecycle "
             "securityContext:SecurityContext", IMITATED),
        Rule("livenessProbe:Probe", UNTESTED, "it restarts its container without back-off, and "
             "a pause stops it too"),
        Rule("restartPolicy", IMITATED, "Always makes an init container a sidecar"),
        Rule("restartPolicyRules", UNTESTED, "once all pods are ready, an exit is a finding"),
        Rule("resizePolicy", HARMLESS, "no pod is resized"),
        Rule("imagePullPolicy", HARMLESS, PULLED),
        Rule("stdin stdinOnce", IMITATED, "it stays open, and nothing attaches"),
        Rule("terminationMessagePath terminationMessagePolicy tty", HARMLESS, NO_TERMINAL),
        Rule("volumeDevices hostCgroupNamespace", REFUSED, NO_DEVICES)],
    "ContainerPort": [Rule("name containerPort protocol", IMITATED),
                      Rule("hostPort hostIP", UNTESTED, "a node has only the container's port")],
    "EnvVar": [Rule("name valueFrom:EnvVarSource", IMITATED),
               Rule("value", IMITATED, "$(NAME) may expand to 128 KiB, and to 1 MiB in all")],
    "EnvVarSource": [
        Rule("fieldRef:ObjectFieldSelector resourceFieldRef:ResourceFieldSelector "
             "configMapKeyRef:KeySelector secretKeyRef:KeySelector", IMITATED),
        Rule("fileKeyRef", REFUSED, "no variable comes from a file; let the command read it")],
    "ObjectFieldSelector": [Rule("apiVersion fieldPath", IMITATED)],
    "ResourceFieldSelector": [Rule("containerName resource divisor", IMITATED)],
    "KeySelector": [Rule("name key optional", IMITATED)],
    "EnvFromSource": [Rule("prefix configMapRef:EnvSource secretRef:EnvSource", IMITATED)],
    "EnvSource": [Rule("name optional", IMITATED)],
    "ResourceRequirements": [
        Rule("limits", UNTESTED, f"runtimes see the memory limit, but {UNLIMITED}"),
        Rule("requests", HARMLESS, "'memory_mib' and 'vcpus' size machines"),
        Rule("claims", REFUSED, NO_DEVICES)],
    "VolumeMount": [
        Rule("name mountPath readOnly subPath subPathExpr", IMITATED),
        Rule("recursiveReadOnly mountPropagation", HARMLESS, "a volume has no further mounts"),
        Rule("bindMountOptions", UNTESTED, "a mount has no options but readOnly")],
    "Probe": [
        Rule("exec:ExecAction httpGet:HTTPGetAction tcpSocket:TCPSocketAction grpc:GRPCAction "
             "initialDelaySeconds successThreshold failureThreshold "
             "terminationGracePeriodSeconds", IMITATED),
        Rule("periodSeconds", IMITATED, "until a probe passes, it is repeated each second"),
        Rule("timeoutSeconds", IMITATED, "with one more second to start the probe")],
    "ExecAction": [Rule("command", IMITATED, "the container's process stands for PID 1 in it")],
    "HTTPGetAction": [
        Rule("path port host httpHeaders:HTTPHeader", IMITATED),
        Rule("scheme protocol", UNTESTED, "with TLS or HTTP/2, a probe only connects",
             ("HTTP", "HTTP1"))],
    "HTTPHeader": [Rule("name value", IMITATED)],
    "TCPSocketAction": [Rule("port host", IMITATED)],
    "GRPCAction": [Rule("port service", IMITATED),
                   Rule("mode", UNTESTED, "with TLS, a probe only connects", ("Plaintext",))],
    "Lifecycle": [Rule("postStart:LifecycleHandler preStop:LifecycleHandler stopSignal", IMITATED)],
    "LifecycleHandler": [
        Rule("exec:ExecAction httpGet:HTTPGetAction sleep:SleepAction", IMITATED),
        Rule("tcpSocket", REFUSED, "in Kubernetes, such a hook always fails")],
    "SleepAction": [Rule("seconds", IMITATED)],
    "SecurityContext": [
        Rule("runAsUser runAsGroup capabilities:Capabilities", IMITATED),
        Rule("runAsNonRoot allowPrivilegeEscalation", UNTESTED, ONE_USER),
        Rule("windowsOptions", HARMLESS, "nodes run Linux"),
        Rule("readOnlyRootFilesystem seLinuxOptions seccompProfile appArmorProfile", UNTESTED,
             UNCONFINED),
        Rule("privileged procMount cgroupOptions", REFUSED, NO_DEVICES, ("Default",))],
    "Capabilities": [
        Rule("add", REFUSED, NO_DEVICES, OPTIONAL_CAPABILITIES),
        Rule("drop", UNTESTED, UNCONFINED)],
    "Volume": [
        Rule("name configMap:FilesSource secret:FilesSource downwardAPI:FilesSource "
             "projected:ProjectedVolumeSource ephemeral:EphemeralVolumeSource", IMITATED),
        Rule("emptyDir:EmptyDirVolumeSource", IMITATED, "it survives a reboot, but no deletion"),
        Rule("persistentVolumeClaim:PersistentVolumeClaimVolumeSource", IMITATED,
             "it begins empty; one that pods share is refused"),
        Rule("hostPath:HostPathVolumeSource", UNTESTED,
             "it begins empty, and no pod moves to a node that lacks its files"),
        Rule("nfs csi image gitRepo iscsi fc rbd cephfs glusterfs flexVolume cinder flocker "
             "gcePersistentDisk awsElasticBlockStore azureFile azureDisk vsphereVolume quobyte "
             "photonPersistentDisk portworxVolume scaleIO storageos", REFUSED,
             "a node cannot mount it; use a claim")],
    "EmptyDirVolumeSource": [Rule("medium", IMITATED), Rule("mode", UNTESTED, ONE_USER),
                             Rule("sizeLimit", UNTESTED, "nothing evicts a pod that exceeds it")],
    "EphemeralVolumeSource": [Rule("volumeClaimTemplate:PersistentVolumeClaimTemplate", IMITATED)],
    "PersistentVolumeClaimTemplate": [
        Rule("metadata:ObjectMeta spec:PersistentVolumeClaimSpec", IMITATED)],
    "HostPathVolumeSource": [
        Rule("path", IMITATED),
        Rule("type", REFUSED, "a node has no such file", ("DirectoryOrCreate", "Directory"))],
    "PersistentVolumeClaimVolumeSource": [Rule("claimName readOnly", IMITATED)],
    "FilesSource": [Rule("name secretName items:KeyToPath defaultMode optional", IMITATED),
                    Rule("defaultUser", UNTESTED, ONE_USER)],
    "KeyToPath": [Rule("key path mode fieldRef:ObjectFieldSelector "
                       "resourceFieldRef:ResourceFieldSelector", IMITATED),
                  Rule("user", UNTESTED, ONE_USER)],
    "ProjectedVolumeSource": [Rule("sources:VolumeProjection defaultMode", IMITATED),
                              Rule("defaultUser", UNTESTED, ONE_USER)],
    "VolumeProjection": [
        Rule("configMap:FilesSource secret:FilesSource downwardAPI:FilesSource", IMITATED),
        Rule("serviceAccountToken", UNTESTED, f"the file is missing, because {NO_API}"),
        Rule("clusterTrustBundle podCertificate", REFUSED, "nothing issues certificates")],
    "PersistentVolumeClaimSpec": [
        Rule("accessModes", UNTESTED, "a claim is writable unless it is mounted readOnly",
             ("ReadWriteOnce", "ReadWriteOncePod", "ReadWriteMany")),
        Rule("resources selector volumeName storageClassName volumeAttributesClassName", HARMLESS,
             "a claim is a new directory on the node's disk"),
        Rule("volumeMode", REFUSED, NO_DEVICES, ("Filesystem",)),
        Rule("dataSource dataSourceRef", REFUSED, "a claim begins empty")],
    "ServiceSpec": [
        Rule("selector ports:ServicePort publishNotReadyAddresses", IMITATED),
        Rule("clusterIP clusterIPs", IMITATED,
             "a Service with a cluster IP resolves to its pods, in changing order"),
        Rule("type externalName", IMITATED, "one that leads to no pod is refused if pods use it"),
        Rule("externalIPs loadBalancerIP loadBalancerSourceRanges loadBalancerClass "
             "externalTrafficPolicy healthCheckNodePort allocateLoadBalancerNodePorts", HARMLESS,
             OUTSIDE),
        Rule("sessionAffinity sessionAffinityConfig internalTrafficPolicy trafficDistribution",
             UNTESTED, "each connection may go to any ready pod", ("None", "Cluster")),
        Rule("ipFamilies ipFamilyPolicy", UNTESTED, "pods have only IPv4",
             ("IPv4", "SingleStack", "PreferDualStack"))],
    "ServicePort": [
        Rule("name protocol port", IMITATED),
        Rule("targetPort", IMITATED, "if pods use the Service, it must equal 'port'"),
        Rule("appProtocol nodePort", HARMLESS, OUTSIDE)],
}

SHARES_NOTHING = "each service is a node, and shares nothing with others"
NEW_VOLUMES = "each run begins with new volumes"
LABELS = "it only describes the container"

COMPOSE: Tables = {
    "top level": [
        Rule("name version include services:*service volumes:*volume secrets:*file configs:*file",
             IMITATED),
        Rule("networks:*network", IMITATED, ONE_NETWORK),
        Rule("jobs", UNTESTED, "they do not run; declare them under 'actions' in x-ordeal"),
        Rule("models", REFUSED, "nothing runs a model")],
    "service": [
        Rule("image entrypoint command environment env_file user working_dir hostname "
             "container_name stop_signal volumes:*mount tmpfs secrets:grant configs:grant "
             "ports:port expose depends_on:*dependency links networks:*attachment deploy:deploy "
             "scale profiles extends extra_hosts", IMITATED),
        Rule("build", IMITATED, "you build the image, and save it under the name that is printed"),
        Rule("healthcheck:healthcheck", IMITATED, "it is repeated until it first succeeds"),
        Rule("restart", IMITATED, "once all nodes serve, an exit is a finding"),
        Rule("privileged cap_add devices device_cgroup_rules gpus runtime use_api_socket", REFUSED,
             NO_DEVICES, ("runc", *OPTIONAL_CAPABILITIES)),
        Rule("network_mode pid ipc uts cgroup userns_mode volumes_from external_links", REFUSED,
             SHARES_NOTHING, ("bridge", "private")),
        Rule("dns dns_search dns_opt domainname mac_address", REFUSED,
             "nodes resolve and reach only one another"),
        Rule("pre_start post_start pre_stop", REFUSED,
             "write it as 'install', 'setup' or 'stop', with in-image"),
        Rule("provider models", REFUSED, "only containers run"),
        Rule("mem_limit", UNTESTED, f"runtimes see the memory limit, but {UNLIMITED}"),
        Rule("memswap_limit mem_swappiness cpus cpu_count cpu_percent cpu_quota cpu_period "
             "cpu_rt_period cpu_rt_runtime cpuset pids_limit shm_size ulimits sysctls blkio_config "
             "storage_opt", UNTESTED, KERNEL),
        Rule("mem_reservation cpu_shares oom_kill_disable oom_score_adj cgroup_parent", HARMLESS,
             "'memory_mib' and 'vcpus' size machines"),
        Rule("read_only cap_drop security_opt umask", UNTESTED, UNCONFINED),
        Rule("stop_grace_period", UNTESTED, "a fault's timeout applies, unless you set "
             "'grace_period'"),
        Rule("init", HARMLESS, "Ordeal reaps orphans, and the entrypoint is never PID 1"),
        Rule("group_add", UNTESTED, ONE_USER),
        Rule("logging attach stdin_open tty", HARMLESS, NO_TERMINAL),
        Rule("labels label_file annotations develop", HARMLESS, LABELS),
        Rule("credential_spec isolation", HARMLESS, "nodes run Linux"),
        Rule("platform pull_policy pull_refresh_after", HARMLESS, PULLED)],
    "deploy": [
        Rule("replicas resources:resources", IMITATED),
        Rule("mode", UNTESTED, "the service gets one node, unless it has 'replicas'",
             ("replicated",)),
        Rule("endpoint_mode", HARMLESS, "the service's name is that of its first node"),
        Rule("labels placement restart_policy update_config rollback_config", HARMLESS,
             "Ordeal places and restarts the nodes")],
    "resources": [
        Rule("limits", UNTESTED, f"runtimes see the memory limit, but {UNLIMITED}"),
        Rule("reservations:reservations", IMITATED)],
    "reservations": [Rule("cpus memory", HARMLESS, "'memory_mib' and 'vcpus' size machines"),
                     Rule("devices generic_resources", REFUSED, NO_DEVICES)],
    "healthcheck": [
        Rule("test disable", IMITATED),
        Rule("interval retries timeout start_period start_interval", UNTESTED,
             "the test is repeated each second until it succeeds, so no container is unhealthy")],
    "dependency": [Rule("condition required", IMITATED),
                   Rule("restart", HARMLESS, "only Compose's own commands use it")],
    "port": [Rule("name target protocol app_protocol", IMITATED),
             Rule("mode host_ip published", HARMLESS, OUTSIDE)],
    "attachment": [
        Rule("aliases", IMITATED),
        Rule("use_service_name_alias", UNTESTED, "a service's name always resolves", ("true",)),
        Rule("ipv4_address", IMITATED, "the node's own address replaces each use of it"),
        Rule("ipv6_address link_local_ips mac_address interface_name driver_opts", UNTESTED,
             "a node has one interface, with one IPv4 address"),
        Rule("priority gw_priority", HARMLESS, ONE_NETWORK)],
    "network": [
        Rule("name driver driver_opts ipam external internal enable_ipv4 attachable labels",
             HARMLESS, ONE_NETWORK),
        Rule("enable_ipv6", UNTESTED, "nodes have only IPv4")],
    "mount": [
        Rule("type source target read_only", IMITATED,
             "a volume that several nodes share is refused, unless a job fills it for them"),
        Rule("consistency bind", HARMLESS, "a bind mount is a copy on the node"),
        Rule("volume tmpfs image", UNTESTED, "a mount has no options but read_only")],
    "grant": [Rule("source target", IMITATED), Rule("uid gid mode", UNTESTED, ONE_USER)],
    "volume": [Rule("name", IMITATED), Rule("driver external labels", HARMLESS, NEW_VOLUMES),
               Rule("driver_opts", UNTESTED, "a volume is a new directory on the node's disk")],
    "file": [
        Rule("file content", IMITATED),
        Rule("environment external", IMITATED, "it is refused if a service uses it"),
        Rule("name labels", HARMLESS, "it only describes the file"),
        Rule("driver driver_opts template_driver", REFUSED, "a file is copied as it is")],
}
